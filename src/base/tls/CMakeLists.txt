quorate_library(tls SOURCES aside.cc channel.cc context.cc explain.cc files.cc refused.cc revoked.cc self_signed.cc
                distinguished_name.cc shown_certificate.cc key_store.cc old_ciphers.cc
                DEPENDS Boost::boost OpenSSL::SSL spdlog::spdlog Threads::Threads)
quorate_test(tls SOURCES channel_test.cc context_test.cc files_test.cc key_store_test.cc self_signed_test.cc testing/authority.cc DEPENDS quorate_tls)
