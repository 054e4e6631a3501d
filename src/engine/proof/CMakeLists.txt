quorate_library(proof
  SOURCES audit.cc log.cc merkle.cc note.cc receipt.cc signers.cc text.cc tiles.cc tree.cc
  DEPENDS quorate_core quorate_crypto quorate_storage fmt::fmt)
quorate_test(proof SOURCES audit_test.cc formats_test.cc log_test.cc merkle_test.cc DEPENDS quorate_proof)
