# quorate_library(name SOURCES... [DEPENDS targets...]): one folder, one static library, target quorate_<name>.
# quorate_test(name SOURCES... [DEPENDS targets...]): one test program per folder, target <name>_test, run by ctest.

add_library(quorate_options INTERFACE)
# Each layer is an include root, so a header is named from its folder on: "core/bytes.h".
set(SOURCES ${PROJECT_SOURCE_DIR}/src)
set(QUORATE_LAYERS base protocols engine host products testing apps)
foreach(layer IN LISTS QUORATE_LAYERS)
  target_include_directories(quorate_options INTERFACE $<BUILD_INTERFACE:${SOURCES}/${layer}>)
endforeach()
target_compile_options(quorate_options INTERFACE
  "$<BUILD_INTERFACE:-Wall;-Wextra;-Wpedantic;-Wshadow;-Wnon-virtual-dtor;-Werror=return-type>")
# Assertions name files from the root: what a compiler cache holds serves other checkouts too.
target_compile_options(quorate_options INTERFACE $<BUILD_INTERFACE:-fmacro-prefix-map=${PROJECT_SOURCE_DIR}/=>)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  target_compile_options(quorate_options INTERFACE -Wno-maybe-uninitialized)  # g++ 12 cries wolf on std::optional
  # Sources that are compiled together look like headers to this warning.
  target_compile_options(quorate_options INTERFACE $<BUILD_INTERFACE:-Wno-subobject-linkage>)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  # libstdc++ 12's stable_sort uses what it calls deprecated itself; g++ tells of our own uses.
  target_compile_options(quorate_options INTERFACE -Wno-deprecated-declarations)
endif()
if(QUORATE_SANITIZE)
  target_compile_options(quorate_options INTERFACE -fsanitize=${QUORATE_SANITIZE} -fno-omit-frame-pointer
                         -fno-sanitize-recover=all $<IF:$<BOOL:$<TARGET_PROPERTY:QUORATE_UNOPTIMISED>>,-O0,-O1>)
  target_link_options(quorate_options INTERFACE -fsanitize=${QUORATE_SANITIZE})
endif()

option(QUORATE_UNITY "Compile the sources of a folder together: headers and templates cost most of a build" ON)
set(QUORATE_EDITED "" CACHE STRING "Sources that are being edited, as paths from the root: they are compiled apart from the rest")

# Every unit costs the compiler about ten seconds before its own code. So a target has one unit, and a second one for
# the sources that are being edited.
function(quorate_unity target)
  if(NOT QUORATE_UNITY)
    return()
  endif()
  set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_MODE GROUP)
  foreach(source IN LISTS ARGN)
    cmake_path(ABSOLUTE_PATH source BASE_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR} NORMALIZE OUTPUT_VARIABLE path)
    cmake_path(RELATIVE_PATH path BASE_DIRECTORY ${PROJECT_SOURCE_DIR})
    if(path IN_LIST QUORATE_EDITED)
      set_source_files_properties(${source} PROPERTIES UNITY_GROUP edited)
    else()
      set_source_files_properties(${source} PROPERTIES UNITY_GROUP all)
    endif()
  endforeach()
endfunction()

function(quorate_library name)
  cmake_parse_arguments(ARG "" "" "SOURCES;DEPENDS" ${ARGN})
  add_library(quorate_${name} STATIC ${ARG_SOURCES})
  quorate_unity(quorate_${name} ${ARG_SOURCES})
  target_link_libraries(quorate_${name} PUBLIC quorate_options ${ARG_DEPENDS})
  quorate_use_precompiled(quorate_${name})
endfunction()

# quorate_seldom_runs(target): what reads command lines and configurations, and puts a server together. Making that fast
# would take a tenth of a first build.
function(quorate_seldom_runs target)
  if(QUORATE_SANITIZE)
    # With a sanitizer's checks, any optimisation doubles the time. Headers are precompiled for optimised code only.
    set_target_properties(${target} PROPERTIES QUORATE_UNOPTIMISED ON DISABLE_PRECOMPILE_HEADERS ON)
  else()
    target_compile_options(${target} PRIVATE $<$<CONFIG:Release>:-Og>)
  endif()
endfunction()

function(quorate_test name)
  if(NOT QUORATE_TESTS)
    return()
  endif()
  cmake_parse_arguments(ARG "" "" "SOURCES;DEPENDS" ${ARGN})
  add_executable(${name}_test ${ARG_SOURCES})
  quorate_unity(${name}_test ${ARG_SOURCES})
  target_link_libraries(${name}_test PRIVATE ${ARG_DEPENDS} GTest::gmock GTest::gtest_main)
  quorate_use_precompiled(${name}_test)
  # To optimise tests takes longer than to run them, unless they explore, simulate or run under a sanitizer.
  if(NOT name MATCHES "explore|^sim$|arena" AND NOT QUORATE_SANITIZE)
    quorate_seldom_runs(${name}_test)
  endif()
  add_test(NAME ${name} COMMAND ${name}_test)
  set_property(GLOBAL APPEND PROPERTY QUORATE_TEST_TARGETS ${name}_test)
endfunction()
