quorate_library(cluster
  SOURCES admission.cc atlas.cc calls.cc copy.cc directory.cc founding.cc hosting.cc placement.cc planner.cc policy.cc pool.cc
          pulse.cc roles.cc router.cc rules.cc site.cc sleep.cc steward.cc survey.cc
  DEPENDS quorate_node_core quorate_crypto OpenSSL::Crypto fmt::fmt)
quorate_test(cluster SOURCES admission_test.cc atlas_test.cc placement_test.cc policy_test.cc rules_test.cc witnesses_test.cc DEPENDS quorate_cluster)
