# How the products put their keyspaces together from the copies of several nodes (hooks.h).
quorate_library(mergers
  SOURCES ${SOURCES}/products/etcd/shard/merge.cc ${SOURCES}/products/ethereum/ledger/merge.cc ${SOURCES}/products/redis/ring/merge.cc
  DEPENDS quorate_shard quorate_ledger quorate_eventual quorate_pool_protocols)
quorate_seldom_runs(quorate_mergers)
# Reads the data directories of stopped nodes, and makes a new cluster from them.
quorate_library(recovery
  SOURCES exchange.cc forced.cc new_cluster.cc node_directory.cc replay.cc scratch.cc survivors.cc
  DEPENDS quorate_server quorate_tails)
quorate_seldom_runs(quorate_recovery)
quorate_test(recovery SOURCES accepted_test.cc DEPENDS quorate_core)
