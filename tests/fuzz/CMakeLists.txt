# One file of targets/ is one fuzz target. All of them become one test program that replays their corpora;
# with QUORATE_FUZZ (tests/fuzz/run) each also becomes a fuzzer.
set(targets agreement backup client codec config frame gateway grpc http log model replica schedule snapshot state text
            tls wal yaml)
list(APPEND targets signed_batch receipt)
list(APPEND targets check_answer dns service_file resp redis_script ethereum_transaction evm chain ring)
set(libraries
  quorate_registry quorate_standalone quorate_replica quorate_net quorate_http quorate_etcd_api quorate_etcd_model quorate_verbs
  quorate_server_config quorate_storage quorate_client quorate_tls tls_authority)
list(APPEND libraries quorate_consul_checks quorate_consul_files quorate_dns resolv quorate_redis_api quorate_ethereum_api quorate_ledger_sim
  quorate_ring_sim)
# Certificates for the fuzzer of TLS material, as the tests make them.
add_library(tls_authority STATIC EXCLUDE_FROM_ALL ${CMAKE_SOURCE_DIR}/src/base/tls/testing/authority.cc)
target_link_libraries(tls_authority PUBLIC quorate_tls)

list(TRANSFORM targets PREPEND targets/ OUTPUT_VARIABLE sources)
list(TRANSFORM sources APPEND .cc)
# Targets that know a protocol's messages stand beside the protocols.
file(GLOB of_protocols CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/src/protocols/*/testing/fuzz/*.cc)
list(APPEND sources ${of_protocols})

if(QUORATE_FUZZ)
  find_package(GTest REQUIRED)  # the log's test support uses it
  foreach(source IN LISTS sources)
    cmake_path(GET source STEM name)
    add_executable(fuzz_${name} ${source})
    target_include_directories(fuzz_${name} PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
    target_compile_definitions(fuzz_${name} PRIVATE QUORATE_LIBFUZZER)
    target_link_libraries(fuzz_${name} PRIVATE ${libraries} GTest::gmock)
    target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
  endforeach()
endif()

if(QUORATE_TESTS)
  quorate_test(fuzz SOURCES replay_test.cc ${sources} DEPENDS ${libraries})
  target_include_directories(fuzz_test PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
  target_compile_definitions(fuzz_test PRIVATE QUORATE_CORPORA="${CMAKE_CURRENT_SOURCE_DIR}/corpus")
endif()
