quorate_library(runtime SOURCES holdings.cc identity.cc keys.cc keyspace.cc log_writer.cc node.cc node_fit.cc node_keys.cc node_members.cc node_space.cc repair.cc restore.cc time_slice.cc
                node_busy.cc
                DEPENDS quorate_core quorate_storage quorate_replica quorate_net Boost::boost spdlog::spdlog
                        Threads::Threads)
quorate_test(runtime SOURCES holdings_test.cc identity_test.cc keys_test.cc node_fit_test.cc node_test.cc removed_test.cc restore_test.cc time_slice_test.cc timers_test.cc
             busy_test.cc
             DEPENDS quorate_runtime)
quorate_test(participants SOURCES hosted_protocol_test.cc DEPENDS quorate_runtime quorate_standalone)
