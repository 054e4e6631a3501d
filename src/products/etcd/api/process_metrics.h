// What Prometheus' clients tell of every process (prometheus.io/docs/instrumenting/writing_clientlibs,
// "Process metrics"), and etcd's own names for its descriptors.
#pragma once

#include <string>

namespace quorate::api::etcd {

void write_process_metrics(std::string& out);

}  // namespace quorate::api::etcd
