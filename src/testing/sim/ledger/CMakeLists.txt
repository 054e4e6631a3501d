quorate_library(ledger_sim SOURCES command.cc judge.cc run.cc scene.cc DEPENDS quorate_world quorate_ledger CLI11::CLI11)
target_compile_options(quorate_ledger_sim PRIVATE -ffp-contract=off)
quorate_test(ledger_sim SOURCES run_test.cc DEPENDS quorate_ledger_sim)
