quorate_library(ledger
  SOURCES charter.cc dismissals.cc executor.cc hosting.cc participant.cc pruning.cc stakes.cc state_sum.cc swap.cc transfer.cc
          explain.cc signing_guard.cc
  DEPENDS quorate_chains quorate_ethereum_model quorate_node_core fmt::fmt)
quorate_test(ledger SOURCES stakes_test.cc swap_test.cc DEPENDS quorate_ledger)
