# Real processes under faults (README.md): the helpers that must be fast, and what is preloaded into a node.
find_package(CLI11 REQUIRED)
quorate_library(faults
  SOURCES tool/diverge.cc tool/event_log.cc tool/history.cc tool/judge.cc tool/load.cc tool/owner_workers.cc tool/probe.cc tool/proxy.cc
          tool/register_worker.cc tool/report.cc tool/watcher.cc tool/worker.cc
  DEPENDS quorate_client quorate_check quorate_etcd_model quorate_storage quorate_net fmt::fmt)
target_include_directories(quorate_faults PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
add_executable(fault_tool tool/main.cc)
target_link_libraries(fault_tool PRIVATE quorate_faults CLI11::CLI11)
quorate_test(faults SOURCES tool/judge_test.cc DEPENDS quorate_faults)
add_library(fault_disk MODULE disk/preload.cc disk/undo.cc)
target_link_libraries(fault_disk PRIVATE ${CMAKE_DL_LIBS})
add_executable(bank_tool tool/bank.cc)
target_link_libraries(bank_tool PRIVATE quorate_client quorate_check fmt::fmt)
