quorate_library(paxos SOURCES acceptor.cc paxos.cc canonical.cc witness.cc DEPENDS quorate_core)
quorate_test(paxos SOURCES paxos_test.cc cluster_test.cc DEPENDS quorate_paxos)
