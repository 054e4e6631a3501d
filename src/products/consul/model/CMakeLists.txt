quorate_library(consul_model
  SOURCES acl_writes.cc authorizer.cc catalog.cc catalog_writes.cc consul_model.cc key_writes.cc pattern.cc prepared.cc records.cc rights.cc
          session_writes.cc store.cc watches.cc writer.cc
  DEPENDS quorate_core quorate_storage PkgConfig::re2 fmt::fmt PkgConfig::xxhash)
quorate_test(consul_model SOURCES consul_model_test.cc DEPENDS quorate_consul_model)
