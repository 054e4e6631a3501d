quorate_library(client SOURCES across.cc client.cc connection.cc connection_calls.cc endpoint.cc histogram.cc load.cc loop.cc process_usage.cc
                               scout.cc status.cc workload.cc zookeeper.cc
                DEPENDS quorate_core quorate_etcd_proto quorate_znode_model quorate_net quorate_tls Boost::boost PkgConfig::nghttp2 Threads::Threads
                        OpenSSL::Crypto)
quorate_test(client SOURCES client_test.cc fake_server.cc histogram_test.cc scout_test.cc wire_test.cc DEPENDS quorate_client)
