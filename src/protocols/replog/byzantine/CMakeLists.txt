quorate_library(byzantine
  SOURCES liar.cc
          notary.cc
          replica.cc
          requests.cc
          states.cc
  DEPENDS quorate_core quorate_crypto)
