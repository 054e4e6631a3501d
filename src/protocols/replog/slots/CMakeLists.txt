quorate_library(slots SOURCES slot_log.cc proposing.cc following.cc instances.cc configurations.cc omega.cc witness.cc
                DEPENDS quorate_core)
quorate_test(slots SOURCES slot_log_test.cc leadership_test.cc reads_test.cc membership_test.cc snapshots_test.cc
                           input_test.cc random_test.cc witness_test.cc
             DEPENDS quorate_slots quorate_paxos)
