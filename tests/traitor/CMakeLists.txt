# The server with treacherous members. It stands beside the real one, and is never installed.
add_executable(quorate-traitor traitor.cc $<TARGET_OBJECTS:quorate>)
get_target_property(libraries quorate LINK_LIBRARIES)
target_link_libraries(quorate-traitor PRIVATE ${libraries} quorate_standalone)
set_target_properties(quorate-traitor PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/src/apps/cli)
