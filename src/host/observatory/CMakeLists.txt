# The recorder puts messages in the same words as the simulator does.
quorate_library(observatory
  SOURCES calls.cc logbook.cc logbook_events.cc meter.cc observatory.cc pages.cc recorder.cc reel.cc wiretap.cc
          workshop.cc brief.cc certificates.cc port_trials.cc
  DEPENDS quorate_dashboard quorate_dashboard_page quorate_runtime quorate_cluster quorate_registry quorate_http boost_json
          quorate_server)
target_compile_definitions(quorate_observatory PRIVATE QUORATE_VERSION="${PROJECT_VERSION}")
quorate_seldom_runs(quorate_observatory)
quorate_library(subjects
  SOURCES ${SOURCES}/products/consul/service/consul_subject.cc ${SOURCES}/products/etcd/service/etcd_subject.cc ${SOURCES}/products/redis/service/gossip_subject.cc ${SOURCES}/products/ethereum/service/ledger_subject.cc ${SOURCES}/products/redis/service/redis_subject.cc ${SOURCES}/products/zookeeper/service/znode_subject.cc
          ../server/space_watch.cc
  DEPENDS quorate_dashboard quorate_runtime quorate_etcd_api quorate_etcd_model quorate_znode_model quorate_consul_api
          quorate_redis_api quorate_ethereum_api quorate_eventual quorate_ledger)
quorate_seldom_runs(quorate_subjects)
