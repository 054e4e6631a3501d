#include "admin/prometheus.h"

#include <iterator>

#include <fmt/format.h>

namespace quorate::admin {

void write_head(std::string& out, std::string_view name, std::string_view type, std::string_view help) {
  fmt::format_to(std::back_inserter(out), "# HELP {} {}\n# TYPE {} {}\n", name, help, name, type);
}

void write_metric(std::string& out, std::string_view name, std::string_view type, std::string_view help,
                  double value) {
  write_head(out, name, type, help);
  fmt::format_to(std::back_inserter(out), "{} {}\n", name, value);
}

void write_durations(std::string& out, std::string_view name, const std::string& label,
                     const Durations& times) {
  const auto to = std::back_inserter(out);
  const std::string before = label.empty() ? "" : label + ",", alone = label.empty() ? "" : "{" + label + "}";
  std::uint64_t total = 0;
  for (std::size_t i = 0; i < times.counts.size(); ++i) {
    total += times.counts[i];
    if (i < Durations::bounds.size())
      fmt::format_to(to, "{}_bucket{{{}le=\"{}\"}} {}\n", name, before, Durations::bounds[i], total);
  }
  fmt::format_to(to, "{0}_bucket{{{1}le=\"+Inf\"}} {2}\n{0}_sum{3} {4}\n{0}_count{3} {2}\n", name, before,
                 total, alone, times.sum);
}

}  // namespace quorate::admin
