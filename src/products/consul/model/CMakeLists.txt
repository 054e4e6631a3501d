quorate_library(consul_model
  SOURCES acl_writes.cc authorizer.cc catalog.cc catalog_writes.cc consul_model.cc key_writes.cc prepared.cc records.cc rights.cc
          session_writes.cc store.cc watches.cc writer.cc
  DEPENDS quorate_core quorate_storage quorate_consul_pattern fmt::fmt PkgConfig::xxhash)
# Apart, since its library takes long to compile.
quorate_library(consul_pattern SOURCES pattern.cc DEPENDS Boost::boost)
quorate_seldom_runs(quorate_consul_pattern)
quorate_test(consul_model SOURCES consul_model_test.cc DEPENDS quorate_consul_model)
