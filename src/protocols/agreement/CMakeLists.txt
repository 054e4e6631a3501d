quorate_library(agreement
  SOURCES detector/detector.cc chandra_toueg/chandra_toueg.cc ben_or/ben_or.cc dolev_strong/dolev_strong.cc
          detector/measure.cc ben_or/liar.cc dolev_strong/liar.cc
  DEPENDS quorate_core)
quorate_test(agreement SOURCES detector/detector_test.cc chandra_toueg/chandra_toueg_test.cc ben_or/ben_or_test.cc dolev_strong/dolev_strong_test.cc DEPENDS quorate_agreement)
