quorate_library(pbft
  SOURCES pbft.cc ordering.cc executing.cc checkpoints.cc view_change.cc new_view.cc catching_up.cc
          states.cc recovery.cc foresight.cc notary.cc invariants.cc liar.cc auditor.cc witness.cc
  DEPENDS quorate_byzantine)
quorate_test(pbft
  SOURCES ordering_test.cc view_change_test.cc traitors_test.cc attacks_test.cc
  DEPENDS quorate_pbft)
