# quorate_use_precompiled(target): the target's units begin with the headers of other projects already parsed. That saves
# two to five seconds a unit. A target that links tests or sockets gets their headers too. What those headers would have
# each unit compile is compiled once, in compiled_once/.
#
# None of the project's own headers is precompiled, so an edit rebuilds only its users. tools/lint compiles without
# precompiled headers, and so finds a missing include.
option(QUORATE_PRECOMPILE "Precompile the headers of other projects" ${PROJECT_IS_TOP_LEVEL})

function(quorate_precompile kind)
  cmake_parse_arguments(ARG "" "" "HEADERS;DEPENDS" ${ARGN})
  file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/precompiled.cc CONTENT "\n")
  add_library(precompiled_${kind} OBJECT EXCLUDE_FROM_ALL ${PROJECT_BINARY_DIR}/precompiled.cc)
  target_link_libraries(precompiled_${kind} PRIVATE quorate_options Boost::boost fmt::fmt ${ARG_DEPENDS})
  target_include_directories(precompiled_${kind} PRIVATE ${PROJECT_SOURCE_DIR})
  target_compile_definitions(precompiled_${kind} PRIVATE BOOST_ASIO_SEPARATE_COMPILATION)
  target_precompile_headers(precompiled_${kind} PRIVATE
    <algorithm> <array> <atomic> <charconv> <chrono> <deque> <expected> <filesystem> <fstream> <functional> <map>
    <memory> <optional> <set> <span> <string> <unordered_map> <variant> <vector>
    <boost/describe.hpp> <boost/mp11.hpp> <cmake/compiled_once/fmt.h> ${ARG_HEADERS})
endfunction()

if(QUORATE_PRECOMPILE)
  add_library(quorate_compiled_once STATIC cmake/compiled_once/asio.cc cmake/compiled_once/fmt.cc)
  target_compile_definitions(quorate_compiled_once PRIVATE BOOST_ASIO_SEPARATE_COMPILATION)
  target_link_libraries(quorate_compiled_once PUBLIC quorate_options Boost::boost fmt::fmt OpenSSL::SSL Threads::Threads)
  set(sockets <boost/asio/io_context.hpp> <boost/asio/ip/tcp.hpp> <boost/asio/post.hpp> <boost/asio/steady_timer.hpp>
              <boost/asio/write.hpp> <spdlog/spdlog.h>)
  quorate_precompile(plain)
  quorate_precompile(sockets HEADERS ${sockets} DEPENDS spdlog::spdlog)
  if(QUORATE_TESTS)
    quorate_precompile(plain_tests HEADERS <gmock/gmock.h> DEPENDS GTest::gmock)
    quorate_precompile(sockets_tests HEADERS ${sockets} <gmock/gmock.h> DEPENDS spdlog::spdlog GTest::gmock)
  endif()
endif()

function(quorate_use_precompiled target)
  if(NOT QUORATE_PRECOMPILE)
    return()
  endif()
  get_property(linked TARGET ${target} PROPERTY LINK_LIBRARIES)
  set(kind plain)
  if(linked MATCHES "spdlog|quorate_(client|etcd_api|http|net|proxy|runtime|server|tls|verbs|zookeeper_api)(;|$)")
    set(kind sockets)
  endif()
  if("GTest::gmock" IN_LIST linked)
    string(APPEND kind _tests)
  endif()
  target_precompile_headers(${target} REUSE_FROM precompiled_${kind})
  target_include_directories(${target} PRIVATE ${PROJECT_SOURCE_DIR})
  target_link_libraries(${target} PUBLIC quorate_compiled_once)
  # A compiler takes a precompiled header only under the same macros and the same kind of code.
  target_compile_definitions(${target} PRIVATE $<TARGET_PROPERTY:precompiled_${kind},COMPILE_DEFINITIONS>)
  set_target_properties(${target} PROPERTIES POSITION_INDEPENDENT_CODE OFF)
  target_compile_options(${target} PRIVATE -fPIC)
endfunction()
