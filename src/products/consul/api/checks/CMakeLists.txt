quorate_library(consul_checks SOURCES fetch.cc grpc_dialogue.cc http_dialogue.cc network.cc probe.cc runner.cc targets.cc url.cc visit.cc
                DEPENDS quorate_core quorate_net quorate_tls quorate_etcd_proto PkgConfig::nghttp2 fmt::fmt)
quorate_seldom_runs(quorate_consul_checks)
quorate_test(consul_checks SOURCES runner_test.cc targets_test.cc url_test.cc ${SOURCES}/base/tls/testing/authority.cc
             DEPENDS quorate_consul_checks quorate_http)
