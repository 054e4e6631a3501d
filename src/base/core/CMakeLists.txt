quorate_library(core SOURCES bytes.cc codec.cc rng.cc DEPENDS Boost::boost)
quorate_test(core SOURCES bytes_test.cc codec_test.cc gate_test.cc rng_test.cc ../quorum/quorum_test.cc DEPENDS quorate_core)
