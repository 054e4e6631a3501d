quorate_library(shard
  SOURCES
    clerk.cc export.cc gateway.cc history.cc keeper.cc party.cc plan.cc reach.cc reads.cc reshaper.cc rights.cc sequencer.cc
    shard_model.cc shard_queries.cc transactions.cc watches.cc
    line.cc own_keys.cc
  DEPENDS quorate_etcd_model)
quorate_test(shard
  SOURCES bank_test.cc fuzz_test.cc gateway_test.cc testing/bank.cc testing/world.cc
    own_keys_test.cc
  DEPENDS quorate_shard quorate_check quorate_pool_protocols)
