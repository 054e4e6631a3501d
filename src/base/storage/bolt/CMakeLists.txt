quorate_library(bolt SOURCES reader.cc writer.cc DEPENDS quorate_core quorate_storage)
quorate_test(bolt SOURCES bolt_test.cc DEPENDS quorate_bolt OpenSSL::Crypto)
