# The library for other projects: quorate::quorate, quorate::simulator and quorate::client, from this tree or by
# find_package(quorate).
# Programs include <quorate/node.h>. The lower layers keep their folders: #include "runtime/node.h".
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)

set(QUORATE_INSTALL_INCLUDE ${CMAKE_INSTALL_INCLUDEDIR}/quorate)
set(QUORATE_INSTALL_PACKAGE ${CMAKE_INSTALL_LIBDIR}/cmake/quorate)

add_library(quorate_interface INTERFACE)
target_link_libraries(quorate_interface INTERFACE quorate_node quorate_pool quorate_runtime quorate_registry)
set_target_properties(quorate_interface PROPERTIES EXPORT_NAME quorate)
add_library(quorate::quorate ALIAS quorate_interface)
set_target_properties(quorate_simulator PROPERTIES EXPORT_NAME simulator)
add_library(quorate::simulator ALIAS quorate_simulator)
add_library(quorate_signing_client INTERFACE)
target_link_libraries(quorate_signing_client INTERFACE quorate_proxy)
set_target_properties(quorate_signing_client PROPERTIES EXPORT_NAME client)
add_library(quorate::client ALIAS quorate_signing_client)

target_include_directories(quorate_options INTERFACE $<INSTALL_INTERFACE:${QUORATE_INSTALL_INCLUDE}>
                                                     $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
target_compile_features(quorate_options INTERFACE cxx_std_23)

# Programs that take this tree as a part of theirs find the forwarding headers too.
set(forwarding ${PROJECT_BINARY_DIR}/forwarding)
if(NOT PROJECT_IS_TOP_LEVEL)
  target_include_directories(quorate_options INTERFACE $<BUILD_INTERFACE:${forwarding}>)
endif()
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS cmake/installed_headers.txt)
file(STRINGS cmake/installed_headers.txt rows REGEX "^[a-z]")
foreach(row IN LISTS rows)
  string(REGEX MATCH "^([a-z]+)/([^ ]+) ?(.*)$" row "${row}")
  set(layer ${CMAKE_MATCH_1})
  set(header ${CMAKE_MATCH_2})
  set(released_as "${CMAKE_MATCH_3}")
  if(released_as)
    file(CONFIGURE OUTPUT ${forwarding}/${released_as} CONTENT "#pragma once\n#include \"${header}\"\n")
  endif()
  if(PROJECT_IS_TOP_LEVEL)
    cmake_path(GET header PARENT_PATH folder)
    install(FILES src/${layer}/${header} DESTINATION ${QUORATE_INSTALL_INCLUDE}/${folder} COMPONENT library)
  endif()
endforeach()

if(NOT PROJECT_IS_TOP_LEVEL)
  return()
endif()

add_custom_target(library)  # builds what the component `library` installs

# Exports the targets, and every library of this project that they link and that is not exported yet.
set(installed "")
function(quorate_export name)
  set(pending ${ARGN})
  while(pending)
    list(POP_FRONT pending target)
    if(target MATCHES "^(quorate_|boost_json$)" AND NOT target IN_LIST installed)
      list(APPEND installed ${target})
      add_dependencies(library ${target})
      install(TARGETS ${target} EXPORT ${name} ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT library)
      get_property(linked TARGET ${target} PROPERTY INTERFACE_LINK_LIBRARIES)
      list(APPEND pending ${linked})
    endif()
  endwhile()
  install(EXPORT ${name} NAMESPACE quorate:: DESTINATION ${QUORATE_INSTALL_PACKAGE} COMPONENT library)
  set(installed ${installed} PARENT_SCOPE)
endfunction()
quorate_export(quorateTargets quorate_interface quorate_simulator quorate_standalone)

# The client is a component apart, since it needs protobuf and nghttp2, and the node does not.
set_target_properties(boost_json PROPERTIES OUTPUT_NAME quorate_boost_json)  # Boost's own package has that name
foreach(property INTERFACE_INCLUDE_DIRECTORIES INTERFACE_SYSTEM_INCLUDE_DIRECTORIES)
  set_property(TARGET quorate_etcd_proto PROPERTY ${property} $<BUILD_INTERFACE:${CMAKE_BINARY_DIR}/generated>)
endforeach()
quorate_export(quorateClientTargets quorate_signing_client)

install(DIRECTORY ${CMAKE_BINARY_DIR}/generated/api/proto DESTINATION ${QUORATE_INSTALL_INCLUDE}/api COMPONENT library
        FILES_MATCHING PATTERN "*.pb.h")

install(DIRECTORY ${forwarding}/ DESTINATION ${QUORATE_INSTALL_INCLUDE} COMPONENT library)
install(FILES src/apps/quorate/node.h src/apps/quorate/pool.h src/apps/quorate/simulate.h src/apps/quorate/state_machine.h
        DESTINATION ${QUORATE_INSTALL_INCLUDE} COMPONENT library)

configure_package_config_file(cmake/quorateConfig.cmake.in ${CMAKE_CURRENT_BINARY_DIR}/quorateConfig.cmake
                              INSTALL_DESTINATION ${QUORATE_INSTALL_PACKAGE})
write_basic_package_version_file(${CMAKE_CURRENT_BINARY_DIR}/quorateConfigVersion.cmake COMPATIBILITY AnyNewerVersion)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/quorateConfig.cmake ${CMAKE_CURRENT_BINARY_DIR}/quorateConfigVersion.cmake
              cmake/dependencies.cmake
        DESTINATION ${QUORATE_INSTALL_PACKAGE} COMPONENT library)
