# Configuration, flags and what a process asks of its system, apart from the wiring, so that their test needs no server.
quorate_library(server_config
  SOURCES
    foreign_data.cc
    config/any_port.cc config/auth_token.cc config/client_limits.cc config/config.cc config/config_file.cc
    config/etcd_flags.cc config/etcd_yaml.cc config/keyspace_text.cc config/reachable.cc config/section.cc
    config/tolerance.cc config/discovery_srv.cc
    config/zookeeper/jaas.cc config/zookeeper/jaas.cc config/zookeeper/properties.cc config/zookeeper/zoo_cfg.cc
    config/zookeeper/zoo_groups.cc config/zookeeper/zoo_logins.cc config/zookeeper/zoo_pages.cc
    config/zookeeper/zoo_properties.cc config/zookeeper/zoo_security.cc config/zookeeper/zoo_server_logins.cc
    config/zookeeper/zoo_servers.cc config/zookeeper/zoo_tuning.cc
    consul/consul_config.cc redis/redis_config.cc ethereum/ethereum_config.cc
    shard/shard_config.cc
    process/control_groups.cc process/cores.cc process/descriptors.cc process/memory_budget.cc process/notify.cc process/ownership.cc process/start_code.cc
    zookeeper/zoo_agreement.cc zookeeper/zoo_members.cc
  DEPENDS quorate_core quorate_net quorate_tls tomlplusplus::tomlplusplus yaml-cpp)
quorate_library(server
  SOURCES
    etcd_keyspace.cc identify.cc listeners.cc logless.cc metrics.cc models.cc replicas.cc restore.cc server.cc services.cc
    shutdown.cc
    far/far_keyspace.cc far/place_text.cc
    pool/admin.cc pool/door.cc pool/joining.cc pool/refounding.cc pool/report.cc pool/setup.cc
    pool/vigil.cc
    shard/disk_watch.cc shard/gateway_host.cc shard/groups.cc shard/sharding.cc
    consul/consul_checks.cc consul/consul_client.cc consul/consul_failover.cc consul/consul_keyspace.cc
    consul/consul_links.cc consul/consul_pool_calls.cc consul/consul_presence.cc consul/consul_servers.cc
    consul/consul_uplink.cc consul/consul_verdicts.cc
    member_pages.cc redis/redis_backend.cc redis/redis_keyspace.cc ethereum/ethereum_keyspace.cc
    redis/gossip_keyspace.cc
    ethereum/chain_keyspace.cc ethereum/chain_setup.cc ethereum/front.cc
    process/logging.cc proof/outcomes.cc proof/pages.cc proof/settings.cc
    zookeeper/zoo_backups.cc zookeeper/zoo_ensemble.cc zookeeper/zoo_files.cc zookeeper/zoo_joining.cc
    zookeeper/zoo_probes.cc zookeeper/zoo_proposals.cc zookeeper/zoo_reports.cc zookeeper/zoo_stopwatch.cc zookeeper/zoo_survey.cc zookeeper/zookeeper_keyspace.cc
  DEPENDS quorate_server_config quorate_registry quorate_runtime quorate_tls quorate_etcd_model quorate_etcd_exchange quorate_etcd_api quorate_znode_model quorate_zookeeper_api
          quorate_consul_api quorate_consul_checks quorate_dns quorate_xds quorate_redis_api quorate_ethereum_api
          quorate_http quorate_etcd_proto quorate_cluster quorate_joining quorate_pool_protocols quorate_relay quorate_eventual quorate_ledger
          quorate_shard
          quorate_observatory quorate_subjects)
quorate_seldom_runs(quorate_server_config)
quorate_seldom_runs(quorate_server)
quorate_test(server
  SOURCES
    foreign_data_test.cc
    config/any_port_test.cc config/client_limits_test.cc config/config_test.cc config/etcd_flags_test.cc
    config/etcd_yaml_test.cc config/reachable_test.cc config/tolerance_test.cc config/discovery_srv_test.cc
    config/zookeeper/zoo_cfg_test.cc config/zookeeper/zoo_logins_test.cc config/zookeeper/zoo_manual_test.cc
    config/zookeeper/zoo_server_logins_test.cc
    consul/consul_config_test.cc
    process/descriptors_test.cc process/memory_budget_test.cc process/notify_test.cc process/start_code_test.cc
    zookeeper/zoo_agreement_test.cc zookeeper/zoo_members_test.cc
  DEPENDS quorate_server_config)
add_subdirectory(takeover)
