# quorate_node is the library's public class, in src/apps/quorate.
quorate_library(node_core
  SOURCES config.cc fit.cc keyspace.cc lane.cc node.cc prepared_state.cc recovery.cc repair.cc roster.cc space.cc stateful.cc
  DEPENDS quorate_core quorate_storage quorate_replica fmt::fmt)
