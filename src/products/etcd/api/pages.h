// What is fetched with GET: /health, /livez, /readyz, /version, /metrics, /debug/vars.
#pragma once

#include <map>
#include <string_view>
#include <utility>

#include "etcd/api/core.h"
#include "etcd/api/metrics.h"
#include "etcd/api/router.h"
#include "http/exchange.h"

namespace quorate::api::etcd {

class Pages {
 public:
  Pages(Core& core, const Router& router, const CallMetrics& calls, const http::Handler::Traffic& traffic)
      : core_(core), router_(router), calls_(calls), traffic_(traffic) {}
  // False: the path is none of these, nothing was done.
  bool serve(http::Exchange& exchange);

 private:
  void health(http::Exchange& exchange);
  void probe(http::Exchange& exchange, std::string_view name, std::string_view check);
  void metrics(http::Exchange& exchange);
  void variables(http::Exchange& exchange);
  void write_checks(std::string& out) const;

  Core& core_;
  const Router& router_;
  const CallMetrics& calls_;
  const http::Handler::Traffic& traffic_;
  struct Outcomes {
    std::uint64_t passed = 0;
    std::uint64_t failed = 0;
    bool last_passed = false;
  };
  std::map<std::pair<std::string_view, std::string_view>, Outcomes> checks_;  // by probe and name
};

// Answers with a whole text. To a HEAD request, as to a GET.
void answer_text(http::Exchange& exchange, int status, std::string_view content_type, std::string text);

// The value of `name` in "a=1&b=2"; nullopt when absent. Values are not unescaped: ours need none.
std::optional<std::string_view> query_value(std::string_view query, std::string_view name);

}  // namespace quorate::api::etcd
