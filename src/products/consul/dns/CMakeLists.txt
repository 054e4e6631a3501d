quorate_library(dns SOURCES names.cc responder.cc roster.cc server.cc udp.cc wire.cc
                DEPENDS quorate_consul_model quorate_http quorate_net)
quorate_test(dns SOURCES responder_test.cc server_test.cc DEPENDS quorate_dns resolv)
