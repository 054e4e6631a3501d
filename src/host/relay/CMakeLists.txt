quorate_library(relay SOURCES bridge.cc far_end.cc near_end.cc relay.cc trunk.cc tunnel.cc DEPENDS quorate_core quorate_http)
quorate_test(relay SOURCES relay_test.cc ${SOURCES}/base/tls/testing/authority.cc DEPENDS quorate_relay quorate_http)
