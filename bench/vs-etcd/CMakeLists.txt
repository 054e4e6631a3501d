# The load of bench/vs-etcd/lists, which builds it.
add_executable(lists_load EXCLUDE_FROM_ALL lists_load.cc)
target_link_libraries(lists_load PRIVATE quorate_client fmt::fmt)
