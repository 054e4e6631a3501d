add_subdirectory(evm)
quorate_library(ethereum_model
  SOURCES block.cc builder.cc ethereum_model.cc execution.cc genesis.cc intake.cc pool.cc store.cc transaction.cc
  DEPENDS quorate_evm quorate_core quorate_storage PkgConfig::xxhash)
quorate_test(ethereum_model SOURCES ethereum_model_test.cc machine_test.cc pool_test.cc transaction_test.cc
             DEPENDS quorate_ethereum_model)
