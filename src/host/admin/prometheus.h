// Writes metrics in Prometheus' text format.
#pragma once

#include <string>
#include <string_view>

#include "core/durations.h"

namespace quorate::admin {

inline constexpr std::string_view prometheus_type = "text/plain; version=0.0.4; charset=utf-8";

// The HELP and TYPE lines of a metric.
void write_head(std::string& out, std::string_view name, std::string_view type, std::string_view help);
// A metric that has one value, with its head.
void write_metric(std::string& out, std::string_view name, std::string_view type, std::string_view help,
                  double value);
// The samples of a histogram. `label` is one label with its value, or empty.
void write_durations(std::string& out, std::string_view name, const std::string& label,
                     const Durations& times);

// What Prometheus' clients tell of every process (prometheus.io/docs/instrumenting/writing_clientlibs,
// "Process metrics"), and etcd's own names for its descriptors.
void write_process_metrics(std::string& out);

}  // namespace quorate::admin
