quorate_library(gossip
  SOURCES epidemic/database.cc epidemic/epidemic.cc swim/swim.cc
  DEPENDS quorate_core PkgConfig::xxhash)
quorate_test(gossip SOURCES swim/swim_test.cc DEPENDS quorate_gossip)
