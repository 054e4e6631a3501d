# Gives QUORATE_SCENARIO_LIST, a source that holds all scenarios.
file(GLOB files CONFIGURE_DEPENDS ${CMAKE_CURRENT_LIST_DIR}/scenarios/*.txt ${PROJECT_SOURCE_DIR}/tests/scenarios/*.txt)
set(list "")
foreach(file IN LISTS files)
  get_filename_component(name ${file} NAME_WE)
  file(READ ${file} text)
  string(APPEND list "    {\"${name}\", R\"~~~~(${text})~~~~\"},\n")
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${file})
endforeach()
set(QUORATE_SCENARIO_LIST ${CMAKE_CURRENT_BINARY_DIR}/scenario_list.cc)
file(CONFIGURE OUTPUT ${QUORATE_SCENARIO_LIST} @ONLY CONTENT [[
// Made by CMake from the files in src/testing/lab/scenarios and tests/scenarios.
#include <array>

#include "lab/scenarios.h"

namespace quorate::lab {

static constexpr auto embedded_scenarios = std::to_array<Scenario>({
@list@});

std::span<const Scenario> scenarios() { return embedded_scenarios; }

}  // namespace quorate::lab
]])
