quorate_library(redis_script
  SOURCES arena.cc binary.cc fiber.cc json.cc lua_engine.cc machine.cc msgpack.cc patterns.cc redis_library.cc sandbox.cc
  DEPENDS quorate_redis_model lua OpenSSL::Crypto)
quorate_test(redis_script SOURCES script_test.cc DEPENDS quorate_redis_script)
