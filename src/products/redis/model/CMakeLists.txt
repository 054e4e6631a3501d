quorate_library(redis_model
  SOURCES batch.cc bits.cc blocking.cc call.cc collection.cc copies.cc decimal.cc execution.cc hashes.cc hyperloglog.cc
          keys.cc lists.cc redis_model.cc reply.cc scripts.cc sets.cc signals.cc sorted_ranges.cc sorted_set.cc sorted_sets.cc store.cc stream.cc
          stream_groups.cc streams.cc strings.cc table.cc tree.cc upkeep.cc words.cc
  DEPENDS quorate_core quorate_storage PkgConfig::xxhash)
quorate_test(redis_model SOURCES redis_model_test.cc tree_test.cc DEPENDS quorate_redis_model)
