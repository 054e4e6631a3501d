#include "admin/pages.h"

#include "admin/prometheus.h"
#include "admin/service.h"
#include "http/text.h"
#include "observatory/port_trials.h"
#include "server/far/far_keyspace.h"
#include "server/metrics.h"
#include "server/proof/pages.h"

namespace quorate::admin {
namespace {

Vitals vitals_of(const Service& service) {
  const server::Premises& premises = service.premises();
  return {.alarms =
              [&premises] {
                return premises.node.low_on_space() ? std::vector<std::string>{"NOSPACE"}
                                                    : std::vector<std::string>();
              },
          .trouble = [&service] { return service.trouble(); },
          .read = [&service](Checked done) { service.check(std::move(done)); },
          // A pool lets a learner serve only when it has caught up. Observers are learners for good.
          .learner =
              [&premises] {
                return premises.log != nullptr && premises.log->learner() && !premises.log->seated() &&
                       !premises.node_config.observers.contains(premises.node.id());
              }};
}

http::Access::Rules rules_of_pages(const server::Keyspace& config) {
  return {config.cors, config.client_urls, config.hosts, "keyspace.cors"};
}

}  // namespace

Pages::Pages(const Service& service)
    : service_(service), access_(rules_of_pages(service.premises().config)), probes_(vitals_of(service)) {}

bool Pages::claims(std::string_view path) const {
  return path == server::trial_path ||
         (!service_.has_etcd_api() && (Probes::has(path) || path == "/version"));
}

void Pages::handle(http::Exchange& exchange) {
  const std::string_view path = exchange.path();
  if (path == server::trial_path) return answer_trial(exchange);
  if (access_.answered(exchange, claims(path) ? http::Stake::nothing : http::Stake::answer)) return;
  if (Probes::has(path)) return probes_.serve(exchange);
  if (path == "/version")
    return http::answer_text(exchange, 200, "application/json", R"({"quorate":")" QUORATE_VERSION R"("})");
  if (path == "/metrics") {
    std::string out;
    write_metrics(out);
    return http::answer_text(exchange, 200, prometheus_type, std::move(out));
  }
  runtime::Keyspace* log = service_.premises().log;
  if (log != nullptr && (server::serve_place_page(*log, exchange) || server::serve_log_page(*log, exchange)))
    return;
  http::answer_text(exchange, 404, http::plain_text_type,
                    "there is no such page; there are /health, /livez, /readyz, /version and /metrics\n");
}

// A keyspace that sleeps had its quorum when it fell asleep, and a trial must not wake thousands of them.
void Pages::answer_trial(http::Exchange& exchange) const {
  const server::Premises& premises = service_.premises();
  auto answer = [later = http::LaterAnswer::to(exchange),
                 name = premises.config.name](const std::string& problem) {
    later->answer(200, http::plain_text_type, server::trial_answer(name, problem));
  };
  const bool asleep = premises.log != nullptr && premises.log->asleep();
  asleep ? answer(service_.trouble()) : service_.check(std::move(answer));
}

void Pages::write_metrics(std::string& out) const {
  if (service_.hooks.metrics) service_.hooks.metrics(out);
  probes_.write_metrics(out);
  server::write_member_metrics(out, service_.premises(), service_.leader().changes());
}

}  // namespace quorate::admin
