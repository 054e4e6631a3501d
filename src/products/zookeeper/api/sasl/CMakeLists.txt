# Kerberos is a library of its own, because static programs have another in its place (deploy/static).
add_library(quorate_kerberos STATIC kerberos.cc)
target_link_libraries(quorate_kerberos PRIVATE quorate_options ${GSSAPI_LIBRARY} ${KRB5_LIBRARY})
quorate_library(sasl SOURCES digest_md5.cc logins.cc names.cc
                DEPENDS quorate_core quorate_kerberos ${SASL_LIBRARY} OpenSSL::Crypto Boost::boost Threads::Threads)
if(SASL_LIBRARY MATCHES "\\.a$")
  set_source_files_properties(digest_md5.cc PROPERTIES COMPILE_DEFINITIONS QUORATE_STATIC_SASL)
endif()
quorate_seldom_runs(quorate_sasl)
quorate_test(sasl SOURCES sasl_test.cc DEPENDS quorate_sasl)
