# Probes and the Prometheus format need only HTTP, so a model's API can be tested with them and without a node.
quorate_library(probes SOURCES probes.cc process_metrics.cc prometheus.cc DEPENDS quorate_core quorate_http fmt::fmt)
quorate_seldom_runs(quorate_probes)
quorate_library(admin
  SOURCES calls.cc leader_watch.cc member_calls.cc members.cc pages.cc pool_calls.cc service.cc status_calls.cc
  DEPENDS quorate_probes quorate_admin_proto quorate_observatory quorate_server)
target_compile_definitions(quorate_admin PRIVATE QUORATE_VERSION="${PROJECT_VERSION}")
quorate_seldom_runs(quorate_admin)
