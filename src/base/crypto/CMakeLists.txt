quorate_library(crypto SOURCES digest.cc ed25519.cc key.cc sha256.cc DEPENDS quorate_core OpenSSL::Crypto sodium)
quorate_test(crypto SOURCES digest_test.cc ed25519_test.cc DEPENDS quorate_crypto)
