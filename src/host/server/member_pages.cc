#include "server/member_pages.h"

#include <utility>

#include "server/far/far_keyspace.h"
#include "server/metrics.h"
#include "server/proof/pages.h"

namespace quorate::server {

MemberPages::MemberPages(const Served& served, std::function<void(std::string&)> of_model)
    : served_(served),
      of_model_(std::move(of_model)),
      access_({served.config.cors, served.config.client_urls, served.config.hosts, "keyspace.cors"}) {
  served_.keyspace.on_leader_changed([this] { ++leader_changes_; });
}

std::expected<void, std::string> MemberPages::listen(Listeners& listeners) {
  http::Limits limits;
  limits.descriptors = served_.descriptors;
  limits.shutdown_grace = 300ms;
  for (const auto& address : served_.config.listen_metrics) {
    if (auto opened = listeners.listen(address, *this, "metrics", limits); !opened) return opened;
  }
  return {};
}

void MemberPages::handle(http::Exchange& exchange) {
  const auto answer = [&exchange](int status, std::string text) {
    const http::Field type{"content-type", "text/plain; version=0.0.4; charset=utf-8", true};
    exchange.respond(status, {&type, 1});
    exchange.write(http::Piece(Bytes::adopt(std::move(text))));
    exchange.finish();
  };
  const bool health = exchange.path() == "/health";
  if (access_.answered(exchange, health ? http::Stake::nothing : http::Stake::answer)) return;
  if (health) return served_.keyspace.leader().none() ? answer(503, "no leader\n") : answer(200, "ok\n");
  if (exchange.path() == "/metrics") return answer(200, metrics());
  if (serve_place_page(served_.keyspace, exchange)) return;
  if (!serve_log_page(served_.keyspace, exchange)) answer(404, "this port has /metrics, /health and /log/\n");
}

std::string MemberPages::metrics() const {
  std::string out;
  of_model_(out);
  write_member_metrics(out, served_, leader_changes_);
  return out;
}

}  // namespace quorate::server
