quorate_library(etcd_api SOURCES auth.cc callers.cc cluster.cc concurrency.cc contender.cc core.cc errors.cc etcd_api.cc
                                 gateway.cc health.cc json_request.cc jwt.cc kv.cc lease.cc maintenance.cc metrics.cc needs.cc pages.cc password.cc
                                 json_portions.cc large_answers.cc
                                 signed.cc signed_snapshots.cc snapshot.cc tokens.cc watch.cc downgrade.cc upkeep.cc
                                 choices.cc metadata.cc physical.cc receipts.cc shards.cc
                DEPENDS boost_json quorate_backup quorate_http quorate_probes quorate_etcd_proto quorate_etcd_model quorate_etcd_exchange quorate_replica fmt::fmt spdlog::spdlog OpenSSL::Crypto crypt PkgConfig::xxhash)
quorate_test(etcd_api SOURCES access_test.cc alarm_test.cc aside_test.cc auth_test.cc gateway_test.cc json_request_test.cc jwt_test.cc kv_test.cc
                              services_test.cc watch_test.cc compaction_test.cc
                              limits_test.cc
                              requests_test.cc
                              testing/main.cc ${SOURCES}/host/http/testing/client.cc
             DEPENDS quorate_etcd_api)
