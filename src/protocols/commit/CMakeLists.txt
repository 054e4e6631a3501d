quorate_library(commit
  SOURCES resource_manager.cc paxos_commit/bundles.cc paxos_commit/paxos_commit.cc three_phase/three_phase.cc two_phase/two_phase.cc
  DEPENDS quorate_core)
quorate_test(commit SOURCES commit_test.cc DEPENDS quorate_commit)
