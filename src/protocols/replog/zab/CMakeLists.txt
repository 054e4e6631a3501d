quorate_library(zab
  SOURCES zab.cc recovery.cc accepting.cc election.cc discovery.cc synchronisation.cc broadcast.cc leading.cc
          reconfiguration.cc transfer.cc reads.cc snapshots.cc rejoin.cc invariants.cc canonical.cc history.cc witness.cc
          advice.cc
  DEPENDS quorate_core)
quorate_test(zab
  SOURCES leader_test.cc follower_test.cc cluster_test.cc random_test.cc witness_test.cc
  DEPENDS quorate_zab)
