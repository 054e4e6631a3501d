quorate_library(net SOURCES acceptor.cc address.cc certificates.cc connect.cc connection.cc dial.cc frame.cc introductions.cc join.cc peers.cc proofs.cc stream.cc
                            login.cc lookup.cc quiet.cc dns.cc seeds.cc
                            socket_file.cc tls_stream.cc unified_stream.cc
                DEPENDS quorate_core quorate_crypto quorate_storage quorate_tls OpenSSL::Crypto Boost::boost spdlog::spdlog Threads::Threads resolv)
quorate_test(net SOURCES acceptor_test.cc address_test.cc connect_test.cc connection_test.cc frame_test.cc login_test.cc peers_test.cc peers_tls_test.cc proofs_test.cc ../tls/testing/authority.cc
                         socket_file_test.cc quiet_test.cc seeds_test.cc
             DEPENDS quorate_net)
