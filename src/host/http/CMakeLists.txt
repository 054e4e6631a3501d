quorate_library(http SOURCES connection.cc grpc.cc http1_session.cc http2_session.cc http2_stream.cc listener.cc
                             gate.cc plain_transport.cc rpc.cc tls_transport.cc
                             share.cc strikes.cc
                             websocket_frames.cc websocket_session.cc
                             access.cc text.cc
                DEPENDS quorate_core quorate_tls Boost::boost OpenSSL::SSL PkgConfig::nghttp2 spdlog::spdlog
                        Threads::Threads)
quorate_test(http SOURCES grpc_test.cc pings_test.cc port_test.cc share_test.cc tls_test.cc websocket_session_test.cc websocket_test.cc
                          limits_test.cc
                          testing/client.cc ${SOURCES}/base/tls/testing/authority.cc
             DEPENDS quorate_http)
