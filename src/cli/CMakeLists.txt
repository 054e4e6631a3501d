find_package(CLI11 REQUIRED)
# The verbs that are clients of a running cluster (verbs.h).
quorate_library(verbs SOURCES advice.cc bench.cc command.cc completion.cc connect.cc described.cc dev_plan.cc endpoint.cc given.cc help.cc keyspace.cc kv.cc kv_options.cc lease.cc locking.cc
                              member.cc printers.cc role.cc snapshot.cc snapshot_files.cc suggest.cc survey.cc text.cc txn.cc txn_parser.cc user.cc verbs.cc watch.cc words.cc znode.cc
                              import.cc
                              import_zookeeper.cc
                              new_file.cc
                              barrier.cc
                              counter.cc
                              downgrade.cc
                              mirror.cc
                              proxy.cc
                              queue.cc
                              waiting.cc
                              export_zookeeper.cc
                DEPENDS quorate_client quorate_mirror quorate_proxy quorate_server quorate_takeover quorate_tls boost_json fmt::fmt CLI11::CLI11 OpenSSL::Crypto)
quorate_seldom_runs(quorate_verbs)
# The binary: verbs of clients and servers behind one table.
set(program main.cc dev.cc dev_probe.cc dev_processes.cc etcd_options.cc key.cc serve.cc simulator.cc version.cc)
add_executable(quorate ${program})
quorate_unity(quorate ${program})
quorate_seldom_runs(quorate)
target_compile_definitions(quorate PRIVATE QUORATE_VERSION="${PROJECT_VERSION}")
target_link_libraries(quorate PRIVATE quorate_verbs quorate_server boost_json CLI11::CLI11 fmt::fmt)
quorate_use_precompiled(quorate)
# The linker keeps the first copy of each inline function. These optimised copies must come before those of code that
# seldom runs.
foreach(hot etcd_model znode_model replica storage etcd_api http runtime net client)
  target_link_options(quorate PRIVATE "SHELL:-Wl,--whole-archive \"$<TARGET_FILE:quorate_${hot}>\" -Wl,--no-whole-archive")
endforeach()
# `quorate sim` becomes this program, which stands beside the binary.
add_executable(quorate-sim simulator_main.cc described.cc help.cc)
quorate_unity(quorate-sim simulator_main.cc)
target_link_libraries(quorate-sim PRIVATE quorate_sim quorate_lab CLI11::CLI11 fmt::fmt)
quorate_use_precompiled(quorate-sim)
if(CMAKE_GENERATOR STREQUAL "Ninja")
  configure_file(build_simulator.sh.in quorate-sim-build @ONLY)
endif()
if(NOT QUORATE_SANITIZE)  # sanitizers bring their own
  target_sources(quorate PRIVATE allocator.cc)
  target_link_libraries(quorate PRIVATE PkgConfig::jemalloc)
  target_link_libraries(quorate-sim PRIVATE PkgConfig::jemalloc)
endif()
quorate_test(verbs SOURCES command_test.cc completion_test.cc dev_plan_test.cc given_test.cc help_test.cc suggest_test.cc survey_test.cc text_test.cc txn_parser_test.cc words_test.cc DEPENDS quorate_verbs)
