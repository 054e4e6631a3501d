quorate_library(redis_api
  SOURCES administration.cc audience.cc channels.cc connection_commands.cc conversation.cc left_out.cc port.cc request_reader.cc
          server_commands.cc transactions.cc waiting.cc
  DEPENDS quorate_backup quorate_redis_model quorate_redis_script quorate_http fmt::fmt)
quorate_test(redis_api SOURCES conversation_test.cc request_reader_test.cc waiting_test.cc DEPENDS quorate_redis_api)
