# The server for a machine that runs it: cmake --install BUILD --component server, or a package (tools/package).
install(TARGETS quorate quorate-sim RUNTIME DESTINATION bin COMPONENT server)
install(FILES deploy/quorate.1 DESTINATION share/man/man1 COMPONENT server)
install(FILES deploy/quorate.toml DESTINATION share/quorate COMPONENT server)
# The terms of what is linked; tools/package gathers them.
install(FILES ${CMAKE_BINARY_DIR}/package/copyright DESTINATION share/doc/quorate COMPONENT server OPTIONAL)
install(FILES deploy/quorate.service DESTINATION lib/systemd/system COMPONENT server)
install(CODE [[
  foreach(place bash:share/bash-completion/completions/quorate zsh:share/zsh/vendor-completions/_quorate
                fish:share/fish/vendor_completions.d/quorate.fish)
    string(REPLACE ":" ";" place ${place})
    list(POP_FRONT place shell path)
    set(file "$ENV{DESTDIR}${CMAKE_INSTALL_PREFIX}/${path}")
    cmake_path(GET file PARENT_PATH folder)
    file(MAKE_DIRECTORY "${folder}")
    execute_process(COMMAND "$ENV{DESTDIR}${CMAKE_INSTALL_PREFIX}/bin/quorate" completion ${shell}
                    OUTPUT_FILE "${file}" COMMAND_ERROR_IS_FATAL ANY)
  endforeach()
]] COMPONENT server)

set(CPACK_PACKAGE_NAME quorate)
set(CPACK_PACKAGE_CONTACT "the maintainers of Quorate <quorate@localhost>")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "Replicated keyspaces for clients of etcd and ZooKeeper")
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_STRIP_FILES ON)
set(CPACK_COMPONENTS_ALL server library)
set(CPACK_GENERATOR DEB)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_ENABLE_COMPONENT_DEPENDS OFF)
set(CPACK_DEBIAN_SERVER_PACKAGE_NAME quorate)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_SECTION database)
set(CPACK_DEBIAN_SERVER_PACKAGE_CONTROL_EXTRA ${PROJECT_SOURCE_DIR}/deploy/postinst)
set(CPACK_DEBIAN_SERVER_DESCRIPTION "The server, its command line and the simulator.")
set(CPACK_DEBIAN_LIBRARY_PACKAGE_NAME libquorate-dev)
set(CPACK_DEBIAN_LIBRARY_PACKAGE_SECTION libdevel)
set(CPACK_DEBIAN_LIBRARY_DESCRIPTION "Static libraries, headers and CMake files to replicate a state machine in C++.")
# find_package(quorate) looks for these.
string(JOIN ", " CPACK_DEBIAN_LIBRARY_PACKAGE_DEPENDS pkg-config libboost1.81-dev libssl-dev libfmt-dev libspdlog-dev
       libsodium-dev libxxhash-dev librocksdb-dev libsnappy-dev liblz4-dev libzstd-dev libbz2-dev zlib1g-dev)
set(CPACK_DEBIAN_LIBRARY_PACKAGE_SUGGESTS "libprotobuf-dev, libnghttp2-dev, libcrypt-dev")  # for quorate::client
include(CPack)
