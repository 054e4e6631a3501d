# Configuration, flags and what a process asks of its system, apart from the wiring, so that their test needs no server.
quorate_library(server_config
  SOURCES
    foreign_data.cc
    ../config/any_port.cc ${SOURCES}/products/etcd/config/auth_token.cc ../config/client_limits.cc ../config/config.cc ../config/config_file.cc
    ${SOURCES}/products/etcd/config/etcd_flags.cc ${SOURCES}/products/etcd/config/etcd_yaml.cc ../config/keyspace_text.cc ../config/reachable.cc ../config/section.cc
    ../config/changed_settings.cc ../config/declared_settings.cc ../config/paths.cc
    ${SOURCES}/products/etcd/config/etcd_settings.cc ${SOURCES}/products/zookeeper/config/zoo_settings.cc
    ../config/tolerance.cc ${SOURCES}/products/etcd/config/discovery_srv.cc
    ${SOURCES}/products/zookeeper/config/jaas.cc ${SOURCES}/products/zookeeper/config/jaas.cc ${SOURCES}/products/zookeeper/config/properties.cc ${SOURCES}/products/zookeeper/config/zoo_cfg.cc
    ${SOURCES}/products/zookeeper/config/zoo_groups.cc ${SOURCES}/products/zookeeper/config/zoo_logins.cc ${SOURCES}/products/zookeeper/config/zoo_pages.cc
    ${SOURCES}/products/zookeeper/config/zoo_properties.cc ${SOURCES}/products/zookeeper/config/zoo_security.cc ${SOURCES}/products/zookeeper/config/zoo_server_logins.cc
    ${SOURCES}/products/zookeeper/config/zoo_servers.cc ${SOURCES}/products/zookeeper/config/zoo_tuning.cc
    ${SOURCES}/products/consul/service/consul_config.cc ${SOURCES}/products/redis/service/redis_config.cc ${SOURCES}/products/ethereum/service/ethereum_config.cc
    ${SOURCES}/products/etcd/service/shard/shard_config.cc
    ../process/control_groups.cc ../process/cores.cc ../process/descriptors.cc ../process/memory_budget.cc ../process/notify.cc ../process/ownership.cc ../process/start_code.cc
    ${SOURCES}/products/zookeeper/service/zoo_agreement.cc ${SOURCES}/products/zookeeper/service/zoo_members.cc
  DEPENDS quorate_core quorate_net quorate_tls tomlplusplus::tomlplusplus yaml-cpp)
quorate_library(server
  SOURCES
    ${SOURCES}/products/etcd/service/etcd_keyspace.cc identify.cc listeners.cc logless.cc metrics.cc models.cc replicas.cc restore.cc server.cc services.cc
    downgrade.cc replacement.cc restart_gate.cc shutdown.cc
    check.cc reloader.cc services_settings.cc pool/settings.cc
    ${SOURCES}/products/consul/service/consul_growth.cc ${SOURCES}/products/zookeeper/service/zoo_growth.cc
    ../backup/calls.cc ../backup/downloads.cc ../backup/file.cc ../backup/log.cc ../backup/restorer.cc
    ${SOURCES}/products/consul/service/consul_backup.cc ${SOURCES}/products/etcd/service/etcd_backup.cc
    ${SOURCES}/products/ethereum/service/ethereum_backup.cc ${SOURCES}/products/redis/service/redis_backup.cc
    far/far_keyspace.cc far/place_text.cc
    pool/admin.cc pool/door.cc pool/guard.cc pool/joining.cc pool/policy_calls.cc pool/refounding.cc pool/report.cc pool/setup.cc
    pool/vigil.cc
    ${SOURCES}/products/consul/service/consul_logins.cc ${SOURCES}/products/etcd/service/etcd_logins.cc ${SOURCES}/products/ethereum/service/ethereum_logins.cc
    ${SOURCES}/products/redis/service/redis_logins.cc ${SOURCES}/products/zookeeper/service/zookeeper_logins.cc
    ${SOURCES}/products/etcd/service/shard/disk_watch.cc ${SOURCES}/products/etcd/service/shard/gateway_host.cc ${SOURCES}/products/etcd/service/shard/groups.cc ${SOURCES}/products/etcd/service/shard/sharding.cc
    ${SOURCES}/products/consul/service/consul_checks.cc ${SOURCES}/products/consul/service/consul_client.cc ${SOURCES}/products/consul/service/consul_failover.cc ${SOURCES}/products/consul/service/consul_keyspace.cc
    ${SOURCES}/products/consul/service/consul_links.cc ${SOURCES}/products/consul/service/consul_presence.cc ${SOURCES}/products/consul/service/consul_servers.cc
    ${SOURCES}/products/consul/service/consul_uplink.cc ${SOURCES}/products/consul/service/consul_verdicts.cc
    ${SOURCES}/products/redis/service/redis_backend.cc ${SOURCES}/products/redis/service/redis_keyspace.cc ${SOURCES}/products/ethereum/service/ethereum_keyspace.cc
    ${SOURCES}/products/redis/service/gossip_keyspace.cc
    ${SOURCES}/products/ethereum/service/chain_keyspace.cc ${SOURCES}/products/ethereum/service/chain_setup.cc ${SOURCES}/products/ethereum/service/front.cc
    ../process/logging.cc proof/outcomes.cc proof/pages.cc proof/settings.cc
    ${SOURCES}/products/zookeeper/service/zoo_backups.cc ${SOURCES}/products/zookeeper/service/zoo_ensemble.cc ${SOURCES}/products/zookeeper/service/zoo_files.cc ${SOURCES}/products/zookeeper/service/zoo_joining.cc
    ${SOURCES}/products/zookeeper/service/zoo_probes.cc ${SOURCES}/products/zookeeper/service/zoo_proposals.cc ${SOURCES}/products/zookeeper/service/zoo_reports.cc ${SOURCES}/products/zookeeper/service/zoo_stopwatch.cc ${SOURCES}/products/zookeeper/service/zoo_survey.cc ${SOURCES}/products/zookeeper/service/zookeeper_keyspace.cc
  DEPENDS quorate_server_config quorate_registry quorate_runtime quorate_tls quorate_etcd_model quorate_etcd_exchange quorate_etcd_api quorate_znode_model quorate_zookeeper_api
          quorate_consul_api quorate_consul_checks quorate_dns quorate_xds quorate_redis_api quorate_ethereum_api
          quorate_http quorate_etcd_proto quorate_cluster quorate_joining quorate_pool_protocols quorate_relay quorate_eventual quorate_ledger
          quorate_shard quorate_mergers quorate_backup quorate_backup_proto
          quorate_admin quorate_observatory quorate_subjects)
quorate_seldom_runs(quorate_server_config)
quorate_seldom_runs(quorate_server)
quorate_test(server
  SOURCES
    foreign_data_test.cc
    ../config/changed_settings_test.cc
    ../config/any_port_test.cc ../config/client_limits_test.cc ../config/config_test.cc ${SOURCES}/products/etcd/config/etcd_flags_test.cc
    ${SOURCES}/products/etcd/config/etcd_yaml_test.cc ../config/reachable_test.cc ../config/tolerance_test.cc ${SOURCES}/products/etcd/config/discovery_srv_test.cc
    ${SOURCES}/products/zookeeper/config/zoo_cfg_test.cc ${SOURCES}/products/zookeeper/config/zoo_logins_test.cc ${SOURCES}/products/zookeeper/config/zoo_manual_test.cc
    ${SOURCES}/products/zookeeper/config/zoo_server_logins_test.cc
    ${SOURCES}/products/consul/service/consul_config_test.cc
    ../process/descriptors_test.cc ../process/memory_budget_test.cc ../process/notify_test.cc ../process/start_code_test.cc
    ${SOURCES}/products/zookeeper/service/zoo_agreement_test.cc ${SOURCES}/products/zookeeper/service/zoo_members_test.cc
  DEPENDS quorate_server_config)
