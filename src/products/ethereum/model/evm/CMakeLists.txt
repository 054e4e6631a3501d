# GMP and Nettle are linked as shared libraries, as their licence prefers. Every Debian system has both.
find_library(GMP_LIBRARY libgmp.so REQUIRED)
find_library(NETTLE_LIBRARY libnettle.so REQUIRED)
find_library(SECP256K1_LIBRARY secp256k1 REQUIRED)
quorate_library(evm
  SOURCES bn254.cc effects.cc frame.cc hashes.cc machine.cc precompiles.cc rlp.cc word.cc world.cc
  DEPENDS quorate_crypto ${GMP_LIBRARY} ${NETTLE_LIBRARY} ${SECP256K1_LIBRARY})
