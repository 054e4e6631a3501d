quorate_library(redis_model
  SOURCES batch.cc call.cc collection.cc decimal.cc execution.cc hashes.cc keys.cc redis_model.cc reply.cc sets.cc store.cc
          strings.cc table.cc upkeep.cc words.cc
  DEPENDS quorate_core quorate_storage PkgConfig::xxhash)
quorate_test(redis_model SOURCES redis_model_test.cc DEPENDS quorate_redis_model)
