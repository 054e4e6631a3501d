# What other servers left is made the beginning of a cluster.
quorate_library(takeover
  SOURCES
    etcd_import.cc
    etcd_log.cc
    etcd_members.cc
    etcd_replay.cc
    ${SOURCES}/products/zookeeper/takeover/zookeeper_export.cc
    ${SOURCES}/products/zookeeper/takeover/zookeeper_import.cc
  DEPENDS boost_json quorate_core quorate_storage quorate_etcd_exchange quorate_etcd_api quorate_server quorate_zookeeper_files)
quorate_seldom_runs(quorate_takeover)
quorate_test(takeover SOURCES etcd_log_test.cc DEPENDS quorate_takeover)
