// Counters of the API, written in Prometheus' text form under the names etcd's dashboards rely on. One
// reactor counts and writes, so these are plain numbers.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "etcd/api/core.h"
#include "etcd/api/router.h"

namespace quorate::api::etcd {

class CallMetrics {
 public:
  void resize(std::size_t methods) { methods_.resize(methods); }
  void started(const http::Method& method) { ++of(method).started; }
  void handled(const http::Method& method, http::Code code, std::chrono::nanoseconds took);
  // By clients of the version that they tell; those that tell none are "unknown".
  void asked(std::string_view version, bool stream);
  void write(std::string& out, const Router& router) const;

 private:
  static constexpr std::array<double, 12> bounds = {.0005, .001, .005, .01, .025, .05,
                                                    .1,    .25,  .5,   1,   2.5,  10};
  struct PerMethod {
    std::uint64_t started = 0;
    std::array<std::uint64_t, http::code_count> handled{};
    std::array<std::uint64_t, bounds.size() + 1> buckets{};
    std::chrono::nanoseconds sum{};
  };
  struct PerVersion {
    std::string version;
    std::array<std::uint64_t, 2> requests{};  // unary ones, streams
  };
  static constexpr std::size_t most_versions = 32;  // whatever more clients make up

  [[nodiscard]] PerMethod& of(const http::Method& method) {
    auto& its = methods_[method.number];
    if (!its) its = std::make_unique<PerMethod>();
    return *its;
  }

  std::vector<std::unique_ptr<PerMethod>>
      methods_;  // null until one is called: a node has thousands of these
  std::vector<PerVersion> versions_;
};

// State of the node and the store: etcd_server_*, etcd_mvcc_*, etcd_debugging_*, process_*.
void write_server_metrics(std::string& out, Core& core);

}  // namespace quorate::api::etcd
