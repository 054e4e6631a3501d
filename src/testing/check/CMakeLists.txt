quorate_library(check
  SOURCES history.cc linearizability.cc sequential.cc session.cc bounded_staleness.cc state_machine_safety.cc
          log_matching.cc witness.cc log_copies.cc electorate.cc commitment.cc changes.cc successions.cc
          serializability.cc
  DEPENDS quorate_core PkgConfig::xxhash)
quorate_test(check
  SOURCES linearizability_test.cc weaker_levels_test.cc state_machine_safety_test.cc election_safety_test.cc
          log_matching_test.cc durability_test.cc digest_agreement_test.cc witness_test.cc commitment_test.cc vote_quorum_test.cc one_value_test.cc quorum_overlap_test.cc
          removal_test.cc changes_test.cc successions_test.cc stream_order_test.cc serializability_test.cc
  DEPENDS quorate_check)
