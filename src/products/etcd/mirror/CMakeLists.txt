# Copies a running cluster to another through etcd's API alone, so either side may be etcd.
quorate_library(mirror SOURCES compare.cc leases.cc mirror.cc replay.cc side.cc DEPENDS quorate_client fmt::fmt)
quorate_seldom_runs(quorate_mirror)
