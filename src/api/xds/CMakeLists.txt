quorate_library(xds SOURCES ads.cc assignment.cc messages.cc subscriber.cc
                DEPENDS quorate_consul_model quorate_http quorate_net protobuf::libprotobuf)
quorate_test(xds SOURCES subscriber_test.cc DEPENDS quorate_xds)
