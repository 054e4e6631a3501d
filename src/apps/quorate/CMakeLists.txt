# The public interface of the library. cmake/install.cmake installs the headers of this folder, without detail/.
quorate_library(state_machine SOURCES state_machine.cc DEPENDS quorate_core PkgConfig::xxhash)
quorate_library(node SOURCES node.cc detail/config.cc detail/host.cc detail/leadership.cc DEPENDS quorate_state_machine quorate_runtime quorate_registry)
quorate_library(pool SOURCES pool.cc detail/archive.cc detail/guest.cc detail/pool_config.cc detail/quota.cc
                DEPENDS quorate_node quorate_joining quorate_pool_protocols)
quorate_library(simulator SOURCES simulate.cc detail/reference.cc detail/workload.cc
                DEPENDS quorate_state_machine quorate_world quorate_registry Threads::Threads)
quorate_test(library SOURCES node_test.cc pool_test.cc simulate_test.cc state_machine_test.cc ${SOURCES}/base/tls/testing/authority.cc
             DEPENDS quorate_node quorate_pool quorate_simulator)
