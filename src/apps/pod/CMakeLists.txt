# `quorate pod`: what the Helm chart runs.
quorate_library(pod
  SOURCES backups.cc board.cc keeper.cc kubernetes.cc own_node.cc plan.cc pod.cc spec.cc users.cc volume.cc
  DEPENDS quorate_verbs boost_json)
quorate_seldom_runs(quorate_pod)
