# One keyspace over long, narrow and lossy links.
quorate_library(far_sim
  SOURCES command.cc expanse.cc trials.cc
  DEPENDS quorate_world quorate_registry CLI11::CLI11)
target_compile_options(quorate_far_sim PRIVATE -ffp-contract=off)
quorate_test(far_sim SOURCES far_test.cc witness_test.cc DEPENDS quorate_far_sim)
