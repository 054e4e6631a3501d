quorate_library(chain
  SOURCES block.cc catching_up.cc follower.cc lab_host.cc ledger.cc dpos/dpos.cc dpos/lab_votes.cc pos/pos.cc pow/pow.cc
          dpos/liar.cc pos/liar.cc pow/liar.cc pow/race.cc
  DEPENDS quorate_core quorate_crypto)
quorate_test(chain SOURCES catching_up_test.cc follower_test.cc dpos/dpos_test.cc pos/pos_test.cc pow/pow_test.cc DEPENDS quorate_chain)
