#include "consul/service/consul_checks.h"

#include <utility>

#include "consul/model/commands.h"

namespace quorate::server {
namespace {

// Some targets answer with new words each time. Those alone are not worth a write for each probe.
constexpr Duration output_interval = 1min;

api::checks::Definition to_run(const models::consul::Definition& of) {
  using api::checks::Kind;
  const Kind kind = !of.http.empty() ? Kind::http : !of.tcp.empty() ? Kind::tcp : Kind::grpc;
  api::checks::Headers headers;
  for (const auto& [name, values] : of.header) {
    for (const std::string& value : values) headers.emplace_back(name, value);
  }
  return {.kind = kind,
          .target = of.http + of.tcp + of.grpc,  // one of them is set
          .interval = of.interval,
          .timeout = of.timeout,
          .method = of.method,
          .headers = std::move(headers),
          .body = of.body,
          .disable_redirects = of.disable_redirects,
          .use_tls = kind == Kind::tcp ? of.tcp_use_tls : kind == Kind::grpc && of.grpc_use_tls,
          .tls_skip_verify = of.tls_skip_verify,
          .tls_server_name = of.tls_server_name,
          .output_max_size = of.output_max_size,
          .success_before_passing = of.success_before_passing,
          .failures_before_warning = of.failures_before_warning,
          .failures_before_critical = of.failures_before_critical};
}

models::consul::Status status_of(api::checks::Status found) {
  using models::consul::Status;
  if (found == api::checks::Status::passing) return Status::passing;
  return found == api::checks::Status::warning ? Status::warning : Status::critical;
}

}  // namespace

ConsulChecks::ConsulChecks(boost::asio::io_context& io, OwnEntry& entry, const std::string& node,
                           const Consul& config)
    : entry_(entry),
      node_(models::consul::lower(node)),
      runner_(io,
              {api::checks::Targets::parse(config.check_targets).value(), config.check_ca,
               config.check_certificate, config.check_key},
              [this](const auto& id, const auto& result) { report(id, result); }) {}

std::expected<void, std::string> ConsulChecks::accepts(const models::consul::Definition& definition) {
  return runner_.accepts(to_run(definition));
}

const models::consul::Check* ConsulChecks::check(const std::string& id) const {
  const auto* host = entry_.own_host();
  const auto* found = host != nullptr ? host->check(id) : nullptr;
  return found != nullptr && found->by_agent && found->definition.probes() ? found : nullptr;
}

void ConsulChecks::follow(const std::string& id) {
  const auto* found = check(id);
  if (found == nullptr) {
    if (running_.erase(id) != 0) runner_.stop(id);
    return;
  }
  Running& running = running_[id];
  if (found->output.empty()) running.told.reset();  // it may have gone and come back within one batch
  if (running.definition == found->definition) return;
  running = {found->definition};
  runner_.run(id, to_run(found->definition));
}

void ConsulChecks::follow_all() {
  std::vector<std::string> ids;
  for (const auto& [id, running] : running_) ids.push_back(id);
  if (const auto* host = entry_.own_host()) {
    for (const auto& [id, each] : host->checks) ids.push_back(id);
  }
  for (const std::string& id : ids) follow(id);
}

// A result that does not reach the log is not kept: the next probe tells again.
void ConsulChecks::report(const std::string& id, const api::checks::Result& result) {
  const auto* found = check(id);
  const auto at = running_.find(id);
  if (found == nullptr || at == running_.end() || at->second.telling) return;
  const auto now = std::chrono::steady_clock::now();
  const auto& told = at->second.told;
  const auto status = status_of(result.status);
  if (told && status == found->status &&
      (result.output == found->latest_output() || now - *told < output_interval))
    return;
  at->second.telling = true;
  const models::consul::UpdateCheck update{node_, id, status, result.output, true};
  entry_.propose(models::consul::encode({update}),
                 [this, alive = std::weak_ptr(alive_), id, now](const replica::Outcome<Bytes>& outcome) {
                   if (alive.expired() || !running_.contains(id)) return;
                   Running& running = running_[id];
                   running.telling = false;
                   if (outcome) running.told = now;
                 });
}

}  // namespace quorate::server
