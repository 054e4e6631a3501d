add_subdirectory(sasl)
quorate_library(zookeeper_api SOURCES admin.cc answers.cc conversation.cc numbers.cc port.cc pulse.cc words.cc
                subjects.cc counts.cc namespace_numbers.cc load.cc audit.cc proofs.cc read_only.cc
                DEPENDS quorate_core quorate_znode_model quorate_replica quorate_http quorate_sasl boost_json fmt::fmt)
quorate_test(zookeeper_api SOURCES admin_test.cc load_test.cc port_test.cc subjects_test.cc ${SOURCES}/host/http/testing/client.cc DEPENDS quorate_zookeeper_api)
