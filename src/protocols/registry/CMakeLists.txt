quorate_library(registry SOURCES registry.cc DEPENDS quorate_raft quorate_paxos quorate_slots quorate_multi_paxos quorate_zab
                                                    quorate_pbft quorate_hotstuff)
target_sources(quorate_registry PRIVATE served.cc)  # an object by itself
quorate_library(pool_protocols SOURCES pool.cc DEPENDS quorate_registry quorate_gossip quorate_commit)
# Those that carry no keyspace: no server needs them.
quorate_library(standalone
  SOURCES standalone.cc purposes.cc
  DEPENDS quorate_agreement quorate_commit quorate_gossip quorate_chain quorate_paxos quorate_pbft
          quorate_hotstuff)
quorate_test(registry SOURCES registry_test.cc DEPENDS quorate_registry)
quorate_test(excuse SOURCES ../replog/testing/excuse_test.cc DEPENDS quorate_registry)
quorate_library(variants SOURCES variants.cc DEPENDS quorate_registry quorate_agreement quorate_chain)
quorate_library(chains SOURCES chains.cc DEPENDS quorate_chain)
quorate_library(tails SOURCES tails.cc ../replog/hotstuff/tail.cc ../replog/pbft/tail.cc DEPENDS quorate_registry)
quorate_seldom_runs(quorate_tails)
