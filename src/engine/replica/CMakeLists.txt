quorate_library(replica
  SOURCES replica.cc
          succession.cc
          recovery.cc
          runner.cc
          commands.cc
          reads.cc
          changes.cc
          held_changes.cc
          flushes.cc
          snapshots.cc
          snapshot_sender.cc
          snapshot_receiver.cc
          digests.cc
          catching_up.cc
          certifier.cc
          enrolment.cc
          lineage.cc
          state.cc
          state_inspection.cc
          sessions.cc
          bft/adapter.cc
          bft/borrower.cc
          bft/clerk.cc
          bft/clock.cc
          bft/council.cc
          bft/guard.cc
          bft/lender.cc
          bft/motions.cc
          bft/renewal.cc
          bft/repair.cc
          far/chart.cc
          far/chooser.cc
          far/hollow.cc
         
          far/pace.cc
          far/pacer.cc
          far/packing.cc
          far/pilot.cc
          far/placer.cc
          far/soundings.cc
          far/vouches.cc
  DEPENDS quorate_core quorate_crypto quorate_proof quorate_storage fmt::fmt PkgConfig::zstd)
quorate_test(replica
  SOURCES sessions_test.cc snapshot_sender_test.cc snapshot_receiver_test.cc state_test.cc pending_test.cc replica_commands_test.cc replica_reads_test.cc
          replica_changes_test.cc replica_snapshots_test.cc replica_driving_test.cc replica_digests_test.cc replica_steps_test.cc succession_test.cc succession_races_test.cc
          abilities_test.cc
  DEPENDS quorate_replica quorate_registry)
quorate_test(far SOURCES far/far_test.cc DEPENDS quorate_replica)
quorate_test(bft
  SOURCES bft/clerk_test.cc bft/clock_test.cc bft/council_test.cc bft/guard_test.cc bft/healing_test.cc bft/learners_test.cc
  DEPENDS quorate_replica quorate_registry quorate_standalone)
