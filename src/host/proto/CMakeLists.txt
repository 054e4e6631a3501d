# The messages of the etcd API, generated into the build tree: #include "api/proto/rpc.pb.h".
set(generated_root ${CMAKE_BINARY_DIR}/generated)
set(sources)
foreach(name rpc kv auth lock election health keyspaces pool signed log shards)
  set(proto ${CMAKE_CURRENT_SOURCE_DIR}/${name}.proto)
  set(output ${generated_root}/api/proto/${name}.pb)
  add_custom_command(
    OUTPUT ${output}.cc ${output}.h
    COMMAND ${CMAKE_COMMAND} -E make_directory ${generated_root}
    COMMAND protobuf::protoc --cpp_out=${generated_root} -I api/proto=${CMAKE_CURRENT_SOURCE_DIR} ${proto}
    DEPENDS ${proto}
    COMMENT "protoc ${name}.proto"
    VERBATIM)
  list(APPEND sources ${output}.cc ${output}.h)
endforeach()

add_library(quorate_etcd_proto STATIC ${sources})
# One unit. protoc gives two static tables the same names in every file, so each file gets names of its own.
set_target_properties(quorate_etcd_proto PROPERTIES
  UNITY_BUILD ${QUORATE_UNITY} UNITY_BUILD_BATCH_SIZE 0 UNITY_BUILD_UNIQUE_ID OF_FILE
  UNITY_BUILD_CODE_BEFORE_INCLUDE "#include <boost/preprocessor/cat.hpp>
#include <google/protobuf/generated_message_reflection.h>
#define schemas BOOST_PP_CAT(schemas_, OF_FILE)
#define file_default_instances BOOST_PP_CAT(instances_, OF_FILE)"
  UNITY_BUILD_CODE_AFTER_INCLUDE "#undef schemas
#undef file_default_instances")
# SYSTEM, and without quorate_options: the project's warnings are not for generated code.
target_include_directories(quorate_etcd_proto SYSTEM PUBLIC ${generated_root})
target_compile_options(quorate_etcd_proto PRIVATE -w)
if(QUORATE_SANITIZE)
  target_compile_options(quorate_etcd_proto PRIVATE -fsanitize=${QUORATE_SANITIZE} -fno-omit-frame-pointer -O0)
endif()
target_link_libraries(quorate_etcd_proto PUBLIC protobuf::libprotobuf)

# quorate_proto(NAME): NAME.proto as the library quorate_NAME_proto. It may import the files above.
function(quorate_proto name)
  set(proto ${CMAKE_CURRENT_SOURCE_DIR}/${name}.proto)
  set(output ${generated_root}/api/proto/${name}.pb)
  add_custom_command(
    OUTPUT ${output}.cc ${output}.h
    COMMAND ${CMAKE_COMMAND} -E make_directory ${generated_root}
    COMMAND protobuf::protoc --cpp_out=${generated_root} -I api/proto=${CMAKE_CURRENT_SOURCE_DIR} ${proto}
    DEPENDS ${proto}
    COMMENT "protoc ${name}.proto"
    VERBATIM)
  add_library(quorate_${name}_proto STATIC ${output}.cc ${output}.h)
  target_compile_options(quorate_${name}_proto PRIVATE -w)
  if(QUORATE_SANITIZE)
    target_compile_options(quorate_${name}_proto PRIVATE -fsanitize=${QUORATE_SANITIZE} -fno-omit-frame-pointer -O0)
  endif()
  target_link_libraries(quorate_${name}_proto PUBLIC quorate_etcd_proto)
endfunction()
quorate_proto(admin)
quorate_proto(backup)
