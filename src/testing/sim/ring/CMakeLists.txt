quorate_library(ring_sim SOURCES judge.cc run.cc scene.cc DEPENDS quorate_world quorate_eventual quorate_pool_protocols)
quorate_test(ring_sim SOURCES run_test.cc DEPENDS quorate_ring_sim)
