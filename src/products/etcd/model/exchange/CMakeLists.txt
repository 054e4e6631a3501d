# Between this model and etcd's own files.
quorate_library(etcd_exchange
  SOURCES
    requests.cc
    snapshot_writer.cc
    store_reader.cc
  DEPENDS quorate_etcd_model quorate_bolt boost_json)
quorate_test(etcd_exchange
  SOURCES
    snapshot_test.cc
  DEPENDS quorate_etcd_exchange)
