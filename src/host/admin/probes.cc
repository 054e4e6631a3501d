#include "admin/probes.h"

#include <algorithm>
#include <iterator>

#include <fmt/format.h>

#include "admin/prometheus.h"
#include "http/text.h"

namespace quorate::admin {
namespace {

struct ProbeCheck {
  std::string_view name;
  std::string problem{};  // empty: it passed
};

bool is_excluded(std::string_view query, std::string_view name) {
  return fmt::format("&{}&", query).contains(fmt::format("&exclude={}&", name));
}

bool is_below(std::string_view path, std::string_view root) {
  return path.starts_with(root) && (path.size() == root.size() || path[root.size()] == '/');
}

std::string list_checks(const std::vector<ProbeCheck>& checks) {
  std::string out;
  for (const auto& check : checks) {
    out += check.problem.empty() ? fmt::format("[+]{} ok\n", check.name)
                                 : fmt::format("[-]{} failed: {}\n", check.name, check.problem);
  }
  return out;
}

}  // namespace

bool Probes::has(std::string_view path) {
  return path == "/health" || is_below(path, "/livez") || is_below(path, "/readyz");
}

void Probes::serve(http::Exchange& exchange) {
  if (exchange.method() != "GET" && exchange.method() != "HEAD")
    return http::answer_text(exchange, 405, http::plain_text_type, "Method Not Allowed\n");
  const std::string_view path = exchange.path();
  if (path == "/health") return health(exchange);
  const std::string_view name = path.starts_with("/livez") ? "livez" : "readyz";
  probe(exchange, name, path.substr(std::min(path.size(), name.size() + 2)));
}

void Probes::health(http::Exchange& exchange) {
  const auto conclude = [this, later = http::LaterAnswer::to(exchange)](const std::string& problem) {
    if (!later->wanted()) return;
    health_.note(problem.empty());
    const int status = problem.empty() ? 200 : 503;
    if (!vitals_.etcd_format)
      return later->answer(status, http::plain_text_type, (problem.empty() ? "ok" : problem) + "\n");
    later->answer(status, "application/json",
                  fmt::format(R"({{"health":"{}","reason":"{}"}})", problem.empty(), problem));
  };
  for (const std::string& alarm : vitals_.alarms()) {
    if (!is_excluded(exchange.query(), alarm)) return conclude("ALARM " + alarm);
  }
  if (http::query_value(exchange.query(), "serializable") == "true") return conclude("");
  if (const std::string trouble = vitals_.trouble(); !trouble.empty()) return conclude(trouble);
  vitals_.read([conclude, etcd_format = vitals_.etcd_format](const std::string& problem) {
    conclude(etcd_format && !problem.empty() ? "RANGE ERROR:" + problem : problem);
  });
}

// Runs one check by its name, or all checks of the probe. "serializable_read" passes whenever the keyspace's
// thread answers.
void Probes::probe(http::Exchange& exchange, std::string_view name, std::string_view check) {
  std::vector<ProbeCheck> checks{{"serializable_read"}};
  if (name == "readyz")
    checks = {{"data_corruption"}, {"serializable_read"}, {"linearizable_read"}, {"non_learner"}};
  std::erase_if(checks, [&](const ProbeCheck& each) {
    return check.empty() ? is_excluded(exchange.query(), each.name) : each.name != check;
  });
  if (checks.empty() && !check.empty())
    return http::answer_text(exchange, 404, http::plain_text_type, "404 page not found\n");
  for (ProbeCheck& each : checks) {
    if (each.name == "non_learner" && vitals_.learner()) each.problem = "the member is a learner";
    if (each.name == "data_corruption" && std::ranges::count(vitals_.alarms(), "CORRUPT") != 0)
      each.problem = "alarm activated: CORRUPT";
  }
  const bool reads = std::ranges::count(checks, "linearizable_read", &ProbeCheck::name) != 0;
  const bool verbose = http::query_value(exchange.query(), "verbose").has_value();
  auto conclude = [this, later = http::LaterAnswer::to(exchange), name, verbose,
                   checks = std::move(checks)](const std::string& read_problem) mutable {
    if (!later->wanted()) return;
    bool passed = true;
    for (ProbeCheck& each : checks) {
      if (each.name == "linearizable_read") each.problem = read_problem;
      checks_[{name, each.name}].note(each.problem.empty());
      passed = passed && each.problem.empty();
    }
    later->answer(passed ? 200 : 503, http::plain_text_type,
                  (passed && !verbose ? "" : list_checks(checks)) +
                      (passed ? "ok\n" : fmt::format("{} check failed\n", name)));
  };
  reads ? vitals_.read(std::move(conclude)) : conclude("");
}

void Probes::write_metrics(std::string& out) const {
  write_metric(out, "etcd_server_health_success", "counter", "Successful /health checks.",
               static_cast<double>(health_.passed));
  write_metric(out, "etcd_server_health_failures", "counter", "Failed /health checks.",
               static_cast<double>(health_.failed));
  const auto to = std::back_inserter(out);
  write_head(out, "etcd_server_healthcheck", "gauge",
             "1 if the check of /livez or /readyz passed when last asked for.");
  for (const auto& [which, outcomes] : checks_) {
    fmt::format_to(to, "etcd_server_healthcheck{{type=\"{}\",name=\"{}\"}} {}\n", which.first, which.second,
                   outcomes.last_passed ? 1 : 0);
  }
  write_head(out, "etcd_server_healthchecks_total", "counter", "Checks of /livez and /readyz, by outcome.");
  for (const auto& [which, outcomes] : checks_) {
    for (const auto& [status, count] :
         {std::pair("success", outcomes.passed), std::pair("error", outcomes.failed)}) {
      fmt::format_to(to, "etcd_server_healthchecks_total{{type=\"{}\",name=\"{}\",status=\"{}\"}} {}\n",
                     which.first, which.second, status, count);
    }
  }
}

}  // namespace quorate::admin
