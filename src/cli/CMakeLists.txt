find_package(CLI11 REQUIRED)
# The verbs that are clients of a running cluster (verbs.h).
quorate_library(verbs
  SOURCES
    bench.cc command.cc connect.cc verbs.cc znode.cc
    cluster/downgrade.cc cluster/endpoint.cc cluster/keyspace.cc cluster/member.cc cluster/nodes.cc
    cluster/pool.cc cluster/pool_keyspaces.cc cluster/survey.cc
    data/export_zookeeper.cc data/import.cc data/import_consul.cc data/import_zookeeper.cc data/mirror.cc data/new_file.cc data/snapshot.cc
    data/redis_snapshot.cc redis_session.cc
    data/snapshot_files.cc data/whole_cluster.cc
    dev/dev_plan.cc dev/place.cc
    doctor/doctor.cc
    help/advice.cc help/completion.cc help/described.cc help/help.cc help/suggest.cc
    kv/kv.cc kv/kv_options.cc kv/lease.cc kv/txn.cc kv/txn_parser.cc kv/watch.cc
    ledger/development.cc ledger/ledger.cc ledger/nodes.cc ledger/staking.cc ledger/status.cc ledger/swapping.cc dev/http_probe.cc
    proof/audit.cc proof/fetch.cc proof/files.cc proof/verify.cc
    recipes/barrier.cc recipes/counter.cc recipes/locking.cc recipes/queue.cc recipes/waiting.cc
    serve/given.cc serve/proxy.cc
    service/agents.cc service/listing.cc service/service.cc
    shard/across.cc shard/shard.cc
    text/printers.cc text/text.cc text/words.cc
    users/role.cc users/user.cc
  DEPENDS quorate_client quorate_mirror quorate_proxy quorate_server quorate_takeover quorate_tls boost_json fmt::fmt CLI11::CLI11 OpenSSL::Crypto)
target_link_libraries(quorate_verbs PUBLIC quorate_consul_checks quorate_consul_files)
quorate_seldom_runs(quorate_verbs)
add_subdirectory(pod)
# The binary: verbs of clients and servers behind one table.
set(program main.cc dev/consul_probe.cc dev/dev.cc dev/dev_buttons.cc dev/dev_probe.cc dev/dev_processes.cc dev/redis_probe.cc serve/etcd_options.cc
            serve/join.cc serve/key.cc serve/serve.cc simulator.cc version.cc)
add_executable(quorate ${program})
quorate_unity(quorate ${program})
quorate_seldom_runs(quorate)
target_compile_definitions(quorate PRIVATE QUORATE_VERSION="${PROJECT_VERSION}")
target_link_libraries(quorate PRIVATE quorate_pod quorate_verbs quorate_server boost_json CLI11::CLI11 fmt::fmt)
quorate_use_precompiled(quorate)
# The linker keeps the first copy of each inline function. These optimised copies must come before those of code that
# seldom runs.
foreach(hot shard etcd_model znode_model consul_model consul_api redis_model redis_api eventual evm ethereum_model ethereum_api chain ledger replica proof storage etcd_api http node_core cluster runtime net client)
  target_link_options(quorate PRIVATE "SHELL:-Wl,--whole-archive \"$<TARGET_FILE:quorate_${hot}>\" -Wl,--no-whole-archive")
endforeach()
# `quorate sim` becomes this program, which stands beside the binary.
add_executable(quorate-sim simulator_main.cc help/described.cc help/help.cc)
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
    command_test.cc
    cluster/survey_test.cc
    dev/dev_plan_test.cc
    help/completion_test.cc help/help_test.cc help/suggest_test.cc
    kv/txn_parser_test.cc
    serve/given_test.cc
    text/text_test.cc text/words_test.cc
  DEPENDS quorate_verbs)
