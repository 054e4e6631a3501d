quorate_library(proxy SOURCES client/administration.cc client/changes.cc client/client.cc client/contest.cc client/delivery.cc
                              client/nodes.cc client/session.cc client/snapshot.cc client/votes.cc client/watch.cc
                              client/watch_tally.cc concurrency.cc server.cc streams.cc watch_stream.cc
                DEPENDS quorate_client quorate_etcd_api spdlog::spdlog)
quorate_test(proxy SOURCES client/client_test.cc client/watch_tally_test.cc DEPENDS quorate_proxy)
