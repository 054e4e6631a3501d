quorate_library(etcd_model
  SOURCES alarms.cc audit.cc caller.cc commands.cc etcd_model.cc leases.cc nodes.cc past.cc permits.cc queries.cc read.cc store.cc tables.cc txn.cc users.cc watch_hub.cc write.cc
          count.cc first_users.cc refusals.cc
          portions.cc records.cc
          signed_batch.cc signed_commands.cc signers.cc
  DEPENDS quorate_core quorate_crypto quorate_storage quorate_etcd_proto fmt::fmt PkgConfig::xxhash)
quorate_test(etcd_model SOURCES census_test.cc
  alarm_test.cc audit_test.cc kv_test.cc large_rows_test.cc lease_test.cc past_test.cc reference_test.cc signers_test.cc tables_test.cc txn_test.cc users_test.cc watch_test.cc DEPENDS quorate_etcd_model)
