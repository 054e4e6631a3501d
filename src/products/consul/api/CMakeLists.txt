quorate_library(consul_api
  SOURCES acl.cc agent.cc catalog.cc cluster.cc definitions.cc filter.cc json_in.cc json_out.cc kv.cc port.cc queries.cc
          request.cc routes.cc rules.cc sessions.cc shapes.cc text.cc views.cc
  DEPENDS quorate_backup quorate_consul_model quorate_consul_files quorate_crypto quorate_http quorate_storage boost_json fmt::fmt OpenSSL::Crypto)
quorate_test(consul_api SOURCES parsers_test.cc views_test.cc DEPENDS quorate_consul_api)
