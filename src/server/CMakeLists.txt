# Configuration, flags and what a process asks of its system, apart from the wiring, so that their test needs no server.
quorate_library(server_config SOURCES auth_token.cc config.cc config_file.cc descriptors.cc etcd_flags.cc etcd_yaml.cc foreign_data.cc go_duration.cc memory_budget.cc notify.cc properties.cc reachable.cc section.cc start_code.cc zoo_cfg.cc zoo_members.cc zoo_servers.cc
                                      any_port.cc
                                      ownership.cc
                                      tolerance.cc
                zoo_properties.cc zoo_security.cc
                                      client_limits.cc
                DEPENDS quorate_core quorate_net quorate_tls tomlplusplus::tomlplusplus yaml-cpp)
quorate_library(server SOURCES etcd_keyspace.cc identify.cc listeners.cc logging.cc metrics.cc models.cc restore.cc server.cc zoo_backups.cc zoo_ensemble.cc zoo_joining.cc zookeeper_keyspace.cc
                DEPENDS quorate_server_config quorate_registry quorate_runtime quorate_tls quorate_etcd_model quorate_etcd_exchange quorate_etcd_api quorate_znode_model quorate_zookeeper_api
                        quorate_http quorate_etcd_proto)
quorate_seldom_runs(quorate_server_config)
quorate_seldom_runs(quorate_server)
quorate_test(server SOURCES config_test.cc descriptors_test.cc etcd_flags_test.cc etcd_yaml_test.cc
                    foreign_data_test.cc memory_budget_test.cc notify_test.cc reachable_test.cc start_code_test.cc
                    any_port_test.cc
                    tolerance_test.cc
                    client_limits_test.cc
                    zoo_cfg_test.cc zoo_members_test.cc
             DEPENDS quorate_server_config)
add_subdirectory(takeover)
