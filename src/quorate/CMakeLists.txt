# The public interface of the library. cmake/install.cmake installs the headers of this folder, without detail/.
quorate_library(state_machine SOURCES state_machine.cc DEPENDS quorate_core PkgConfig::xxhash)
quorate_library(node SOURCES node.cc detail/config.cc DEPENDS quorate_state_machine quorate_runtime quorate_registry)
quorate_library(simulator SOURCES simulate.cc detail/reference.cc detail/workload.cc
                DEPENDS quorate_state_machine quorate_world quorate_registry Threads::Threads)
quorate_test(library SOURCES node_test.cc simulate_test.cc state_machine_test.cc ../tls/testing/authority.cc
             DEPENDS quorate_node quorate_simulator)
