quorate_library(xds SOURCES ads.cc assignment.cc messages.cc subscriber.cc
                DEPENDS quorate_consul_model quorate_http quorate_net protobuf::libprotobuf)
quorate_test(xds SOURCES ads_test.cc subscriber_test.cc ${SOURCES}/host/http/testing/client.cc DEPENDS quorate_xds)
