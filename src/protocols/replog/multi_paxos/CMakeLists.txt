quorate_library(multi_paxos
  SOURCES multi_paxos.cc electing.cc preparing.cc accepting.cc leading.cc heartbeat.cc learning.cc snapshots.cc
          membership.cc transfer.cc asking.cc rejoin.cc invariants.cc acceptor.cc recovery.cc witness.cc
          canonical.cc advice.cc
  DEPENDS quorate_core)
quorate_test(multi_paxos
  SOURCES acceptor_test.cc proposer_test.cc cluster_test.cc witness_test.cc rejoin_test.cc random_test.cc
          quorums_test.cc changes_test.cc
  DEPENDS quorate_multi_paxos)
