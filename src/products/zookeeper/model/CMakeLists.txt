quorate_library(znode_model
  SOURCES acl.cc commands.cc configuration.cc draft.cc inspection.cc jute.cc multi.cc operation.cc paths.cc quotas.cc reads.cc seed.cc sessions.cc tables.cc tree.cc watch_hub.cc watching.cc znode_model.cc
  DEPENDS quorate_core quorate_storage fmt::fmt PkgConfig::xxhash OpenSSL::Crypto)
quorate_test(znode_model SOURCES acl_test.cc jute_test.cc multi_test.cc quota_test.cc reference_test.cc seed_test.cc session_test.cc tree_test.cc watch_test.cc DEPENDS quorate_znode_model)
