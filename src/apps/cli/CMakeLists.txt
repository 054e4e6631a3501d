find_package(CLI11 REQUIRED)
# The verbs that are clients of a running cluster (${SOURCES}/host/command/verbs.h).
quorate_library(verbs
  SOURCES
    bench.cc ${SOURCES}/host/command/command.cc ${SOURCES}/host/command/connect.cc ${SOURCES}/host/command/operator.cc verbs.cc ${SOURCES}/products/zookeeper/verbs/znode.cc
    cluster/downgrade.cc cluster/endpoint.cc cluster/keyspace.cc cluster/member.cc cluster/nodes.cc
    cluster/policy.cc cluster/pool.cc cluster/pool_keyspaces.cc cluster/keyspace_settings.cc cluster/survey.cc
    ${SOURCES}/products/zookeeper/verbs/export_zookeeper.cc ${SOURCES}/products/etcd/verbs/import.cc ${SOURCES}/products/consul/verbs/import_consul.cc ${SOURCES}/products/zookeeper/verbs/import_zookeeper.cc ${SOURCES}/products/etcd/verbs/mirror.cc ${SOURCES}/host/command/new_file.cc data/snapshot.cc
    ${SOURCES}/products/redis/verbs/redis_snapshot.cc ${SOURCES}/products/redis/verbs/redis_session.cc
    ${SOURCES}/host/command/snapshot_files.cc ${SOURCES}/host/command/progress.cc data/into_pool.cc data/save.cc data/whole_cluster.cc
    dev/dev_plan.cc dev/place.cc
    doctor/doctor.cc
    ${SOURCES}/host/command/help/advice.cc ${SOURCES}/host/command/help/completion.cc ${SOURCES}/host/command/help/described.cc ${SOURCES}/host/command/help/help.cc ${SOURCES}/host/command/help/suggest.cc
    ${SOURCES}/products/etcd/verbs/kv/kv.cc ${SOURCES}/products/etcd/verbs/kv/kv_options.cc ${SOURCES}/products/etcd/verbs/kv/lease.cc ${SOURCES}/products/etcd/verbs/kv/txn.cc ${SOURCES}/products/etcd/verbs/kv/txn_parser.cc ${SOURCES}/products/etcd/verbs/kv/watch.cc
    ${SOURCES}/products/ethereum/verbs/development.cc ${SOURCES}/products/ethereum/verbs/ledger.cc ${SOURCES}/products/ethereum/verbs/nodes.cc ${SOURCES}/products/ethereum/verbs/staking.cc ${SOURCES}/products/ethereum/verbs/status.cc ${SOURCES}/products/ethereum/verbs/swapping.cc dev/http_probe.cc
    proof/audit.cc proof/fetch.cc proof/files.cc proof/verify.cc
    ${SOURCES}/products/etcd/verbs/recipes/barrier.cc ${SOURCES}/products/etcd/verbs/recipes/counter.cc ${SOURCES}/products/etcd/verbs/recipes/locking.cc ${SOURCES}/products/etcd/verbs/recipes/queue.cc ${SOURCES}/products/etcd/verbs/recipes/waiting.cc
    serve/given.cc ${SOURCES}/products/etcd/verbs/proxy.cc
    ${SOURCES}/products/consul/verbs/agents.cc ${SOURCES}/products/consul/verbs/listing.cc ${SOURCES}/products/consul/verbs/service.cc
    ${SOURCES}/products/etcd/verbs/shard/across.cc ${SOURCES}/products/etcd/verbs/shard/shard.cc
    ${SOURCES}/host/command/text/printers.cc ${SOURCES}/host/command/text/text.cc ${SOURCES}/host/command/text/words.cc
    ${SOURCES}/products/etcd/verbs/users/role.cc ${SOURCES}/products/etcd/verbs/users/user.cc
  DEPENDS quorate_client quorate_mirror quorate_proxy quorate_server quorate_takeover quorate_tls boost_json fmt::fmt CLI11::CLI11 OpenSSL::Crypto)
target_link_libraries(quorate_verbs PUBLIC quorate_consul_checks quorate_consul_files)
quorate_seldom_runs(quorate_verbs)
# The verbs that read the data directories of stopped nodes.
quorate_library(recover_verbs SOURCES recover/recover.cc DEPENDS quorate_recovery quorate_verbs)
quorate_seldom_runs(quorate_recover_verbs)
# The binary: verbs of clients and servers behind one table.
set(program main.cc ${SOURCES}/products/consul/verbs/consul_probe.cc dev/dev.cc dev/dev_buttons.cc dev/dev_probe.cc dev/dev_processes.cc ${SOURCES}/products/redis/verbs/redis_probe.cc serve/etcd_options.cc
            serve/join.cc serve/key.cc serve/serve.cc simulator.cc version.cc)
add_executable(quorate ${program})
quorate_unity(quorate ${program})
quorate_seldom_runs(quorate)
target_compile_definitions(quorate PRIVATE QUORATE_VERSION="${PROJECT_VERSION}")
target_link_libraries(quorate PRIVATE quorate_pod quorate_recover_verbs quorate_verbs quorate_server boost_json CLI11::CLI11 fmt::fmt)
quorate_use_precompiled(quorate)
# The linker keeps the first copy of each inline function. These optimised copies must come before those of code that
# seldom runs.
foreach(hot shard etcd_model znode_model consul_model consul_api redis_model redis_api eventual evm ethereum_model ethereum_api chain ledger replica proof storage etcd_api http node_core cluster runtime net client)
  target_link_options(quorate PRIVATE "SHELL:-Wl,--whole-archive \"$<TARGET_FILE:quorate_${hot}>\" -Wl,--no-whole-archive")
endforeach()
# `quorate sim` becomes this program, which stands beside the binary.
add_executable(quorate-sim simulator_main.cc ${SOURCES}/host/command/help/described.cc ${SOURCES}/host/command/help/help.cc)
quorate_unity(quorate-sim simulator_main.cc)
target_link_libraries(quorate-sim PRIVATE quorate_sim quorate_pool_sim quorate_far_sim quorate_ledger_sim quorate_lab CLI11::CLI11 fmt::fmt)
quorate_use_precompiled(quorate-sim)
if(CMAKE_GENERATOR STREQUAL "Ninja")
  configure_file(build_simulator.sh.in quorate-sim-build @ONLY)
endif()
if(NOT QUORATE_SANITIZE)  # sanitizers bring their own
  target_sources(quorate PRIVATE allocator.cc)
  target_link_libraries(quorate PRIVATE PkgConfig::jemalloc)
  target_link_libraries(quorate-sim PRIVATE PkgConfig::jemalloc)
endif()
quorate_test(verbs
  SOURCES
    ${SOURCES}/host/command/command_test.cc
    cluster/survey_test.cc
    dev/dev_plan_test.cc
    ${SOURCES}/host/command/help/completion_test.cc ${SOURCES}/host/command/help/help_test.cc ${SOURCES}/host/command/help/suggest_test.cc
    ${SOURCES}/products/etcd/verbs/kv/txn_parser_test.cc
    serve/given_test.cc
    ${SOURCES}/host/command/text/text_test.cc ${SOURCES}/host/command/text/words_test.cc
  DEPENDS quorate_verbs)
