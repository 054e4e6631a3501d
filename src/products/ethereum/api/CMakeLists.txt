quorate_library(ethereum_api
  SOURCES backend.cc batch.cc blocks.cc calls.cc conversation.cc filters.cc genesis_file.cc given.cc methods.cc port.cc sequencer.cc
          shapes.cc text.cc turns.cc
  DEPENDS quorate_backup quorate_ethereum_model quorate_crypto quorate_http quorate_storage boost_json fmt::fmt)
target_compile_definitions(quorate_ethereum_api PRIVATE QUORATE_VERSION="${PROJECT_VERSION}")
quorate_test(ethereum_api SOURCES genesis_file_test.cc DEPENDS quorate_ethereum_api)
