// /health, /livez and /readyz, the same for every model. The paths, the names of the checks and the query
// parameters are etcd's, because probes and monitors know those.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "http/exchange.h"

namespace quorate::admin {

using Checked = std::move_only_function<void(const std::string& problem)>;  // empty: there is none

// What the probes ask of a keyspace.
struct Vitals {
  std::function<std::vector<std::string>()> alarms;  // that are raised, such as NOSPACE
  std::function<std::string()> trouble;  // why no client is served, if that is known without a read
  std::function<void(Checked)> read;     // tries a linearizable read
  std::function<bool()> learner;
  bool etcd_format = false;  // /health answers in etcd's JSON, and not with a line of text
};

class Probes {
 public:
  explicit Probes(Vitals vitals) : vitals_(std::move(vitals)) {}

  [[nodiscard]] static bool has(std::string_view path);
  // For a path that has() accepts. This object must outlive the exchange's connection.
  void serve(http::Exchange& exchange);
  void write_metrics(std::string& out) const;

 private:
  struct Outcomes {
    std::uint64_t passed = 0;
    std::uint64_t failed = 0;
    bool last_passed = false;

    void note(bool passes) { ++((last_passed = passes) ? passed : failed); }
  };

  void health(http::Exchange& exchange);
  void probe(http::Exchange& exchange, std::string_view name, std::string_view check);

  Vitals vitals_;
  Outcomes health_;
  std::map<std::pair<std::string_view, std::string_view>, Outcomes> checks_;  // by probe and name
};

}  // namespace quorate::admin
