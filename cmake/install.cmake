# The library for other projects: quorate::quorate and quorate::simulator, from this tree or by find_package(quorate).
# Programs include <quorate/node.h>. The lower layers keep their folders: #include "runtime/node.h".
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)

set(QUORATE_INSTALL_INCLUDE ${CMAKE_INSTALL_INCLUDEDIR}/quorate)
set(QUORATE_INSTALL_PACKAGE ${CMAKE_INSTALL_LIBDIR}/cmake/quorate)

add_library(quorate_interface INTERFACE)
target_link_libraries(quorate_interface INTERFACE quorate_node quorate_runtime quorate_registry)
set_target_properties(quorate_interface PROPERTIES EXPORT_NAME quorate)
add_library(quorate::quorate ALIAS quorate_interface)
set_target_properties(quorate_simulator PROPERTIES EXPORT_NAME simulator)
add_library(quorate::simulator ALIAS quorate_simulator)

target_include_directories(quorate_options INTERFACE $<INSTALL_INTERFACE:${QUORATE_INSTALL_INCLUDE}>
                                                     $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
target_compile_features(quorate_options INTERFACE cxx_std_23)

if(NOT PROJECT_IS_TOP_LEVEL)
  return()
endif()

# These three, and every library of this project that they link.
set(pending quorate_interface quorate_simulator quorate_standalone)
set(installed "")
while(pending)
  list(POP_FRONT pending target)
  if(target MATCHES "^quorate_" AND NOT target IN_LIST installed)
    list(APPEND installed ${target})
    get_property(linked TARGET ${target} PROPERTY INTERFACE_LINK_LIBRARIES)
    list(APPEND pending ${linked})
  endif()
endwhile()
add_custom_target(library)  # builds what the component `library` installs
add_dependencies(library ${installed})

install(TARGETS ${installed}
        EXPORT quorateTargets ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT library)
install(EXPORT quorateTargets NAMESPACE quorate:: DESTINATION ${QUORATE_INSTALL_PACKAGE} COMPONENT library)
foreach(folder core quorum storage tls models crypto proof agreement commit gossip chain replog registry replica node net runtime)
  install(DIRECTORY src/${folder} DESTINATION ${QUORATE_INSTALL_INCLUDE} COMPONENT library
          FILES_MATCHING PATTERN "*.h" PATTERN "test_*.h" EXCLUDE PATTERN "explored*.h" EXCLUDE
          REGEX "/(etcd|znode|bolt|replog/testing|liar[a-z_]*\\.h)$" EXCLUDE)
endforeach()
install(FILES src/quorate/node.h src/quorate/simulate.h src/quorate/state_machine.h
        DESTINATION ${QUORATE_INSTALL_INCLUDE} COMPONENT library)

configure_package_config_file(cmake/quorateConfig.cmake.in ${CMAKE_CURRENT_BINARY_DIR}/quorateConfig.cmake
                              INSTALL_DESTINATION ${QUORATE_INSTALL_PACKAGE})
write_basic_package_version_file(${CMAKE_CURRENT_BINARY_DIR}/quorateConfigVersion.cmake COMPATIBILITY AnyNewerVersion)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/quorateConfig.cmake ${CMAKE_CURRENT_BINARY_DIR}/quorateConfigVersion.cmake
              cmake/dependencies.cmake
        DESTINATION ${QUORATE_INSTALL_PACKAGE} COMPONENT library)
