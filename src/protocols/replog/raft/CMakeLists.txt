quorate_library(raft
  SOURCES raft.cc election.cc catch_up.cc leader.cc follower.cc membership.cc transfer.cc reads.cc snapshot.cc
          rejoin.cc invariants.cc canonical.cc log.cc witness.cc advice.cc
  DEPENDS quorate_core)
quorate_test(raft
  SOURCES raft_cluster.cc raft_basic_test.cc raft_election_test.cc raft_input_test.cc raft_log_test.cc raft_membership_test.cc
          raft_messages_test.cc raft_partition_test.cc raft_random_test.cc raft_reads_test.cc raft_rejoin_test.cc
          raft_replication_test.cc raft_snapshot_test.cc raft_transfer_test.cc witness_test.cc
  DEPENDS quorate_raft)
