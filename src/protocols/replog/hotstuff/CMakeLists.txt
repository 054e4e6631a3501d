quorate_library(hotstuff
  SOURCES auditor.cc
          catching_up.cc
          chain.cc
          foresight.cc
          hotstuff.cc
          invariants.cc
          liar.cc
          notary.cc
          pacemaker.cc
          recovery.cc
          voting.cc
          witness.cc
  DEPENDS quorate_byzantine)
quorate_test(hotstuff
  SOURCES attacks_test.cc
          pacemaker_test.cc
          traitors_test.cc
          voting_test.cc
  DEPENDS quorate_hotstuff)
