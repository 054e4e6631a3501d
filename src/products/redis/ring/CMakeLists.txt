quorate_library(eventual
  SOURCES anti_entropy.cc backup.cc charter.cc commands.cc coordinator.cc group.cc handoff.cc parts.cc peers.cc requests.cc
          ring.cc rounds.cc site.cc store.cc value.cc walker.cc warden.cc
  DEPENDS quorate_node_core quorate_redis_model fmt::fmt PkgConfig::xxhash)
quorate_test(eventual SOURCES expiry_test.cc ring_test.cc store_test.cc value_test.cc DEPENDS quorate_eventual)
