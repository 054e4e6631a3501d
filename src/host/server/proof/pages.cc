#include "server/proof/pages.h"

#include <string>
#include <utility>

#include <fmt/format.h>

#include "replica/certifier.h"

namespace quorate::server {
namespace {

constexpr std::string_view log_prefix = "/log/";

// Nothing may be cached for long, tiles neither: a restored cluster serves another log at the same address.
void answer_log(http::Exchange& exchange, int status, std::string body,
                std::string_view type = "text/plain; charset=utf-8") {
  const std::string size = std::to_string(body.size());
  const http::Field fields[] = {{"content-type", type},
                                {"content-length", size},
                                {"cache-control", "no-cache", true},
                                {"x-content-type-options", "nosniff", true}};
  if (exchange.method() == "HEAD" && exchange.version() == http::Version::http2)
    return exchange.respond(status, fields, true);
  exchange.respond(status, fields);
  exchange.write(http::Piece(Bytes::adopt(std::move(body))));
  exchange.finish();
}

// A request that waits for the cluster.
class LogRequest final : public http::Receiver {
 public:
  explicit LogRequest(http::Exchange& exchange) : exchange_(&exchange) {}
  void body(std::string_view /*chunk*/) override {}
  void body_end() override {}
  void closed() override { exchange_ = nullptr; }
  [[nodiscard]] http::Exchange* exchange() const { return exchange_; }  // null: the client is gone

 private:
  http::Exchange* exchange_;
};
using LogRequestPtr = boost::intrusive_ptr<LogRequest>;

// Calls with true once this member has all that was acknowledged, or with false if it can not tell.
template <class Then>
void when_current(runtime::Keyspace& keyspace, http::Exchange& exchange, Then then) {
  const LogRequestPtr request(new LogRequest(exchange));
  exchange.accept(request);
  if (keyspace.leader().none()) return then(request, false);
  keyspace.read(replicated_log::ReadMode::quorum, [request, then](const replica::Outcome<Index>& outcome) {
    if (request->exchange() != nullptr) then(request, outcome.has_value());
  });
}

// Without a quorum, the last certificate is still true.
// A member that lags must not have its old tree signed afresh.
void serve_checkpoint(runtime::Keyspace& keyspace, const LogRequestPtr& request, bool current) {
  auto answer = [&keyspace, request](const replica::Attested& checkpoint) {
    if (request->exchange() == nullptr) return;
    const std::string& note = checkpoint ? *checkpoint : keyspace.replica().certifier().latest();
    if (!note.empty()) return answer_log(*request->exchange(), 200, note);
    answer_log(*request->exchange(), 503, "no checkpoint now: " + checkpoint.error() + "\n");
  };
  if (!current) return answer(std::unexpected("this node can not reach a quorum"));
  keyspace.certify(std::move(answer));
}

void serve_keys(const proof::Log& log, http::Exchange& exchange) {
  std::string keys = log.keys();
  if (keys.empty()) return answer_log(exchange, 503, "too few members have told their keys yet\n");
  answer_log(exchange, 200, std::move(keys));
}

void serve_tile(const proof::Tree& tree, const proof::Tile& tile, http::Exchange& exchange) {
  if (auto bytes = tree.read(tile))
    return answer_log(exchange, 200, *std::move(bytes), "application/octet-stream");
  answer_log(exchange, 404,
             tree.pruned(tile)
                 ? fmt::format("it is pruned: the log keeps the entries from {} on\n", tree.minimum())
                 : fmt::format("the log has {} entries\n", tree.size()));
}

void route_log(runtime::Keyspace& keyspace, http::Exchange& exchange) {
  const replica::Certifier& certifier = keyspace.replica().certifier();
  const proof::Log& log = certifier.log();
  const auto path = exchange.path().substr(log_prefix.size());
  if (exchange.method() != "GET" && exchange.method() != "HEAD")
    return answer_log(exchange, 405, "Method Not Allowed\n");
  if (!log.begun())
    return answer_log(exchange, certifier.wanted() ? 503 : 404, certifier.why_not_begun() + "\n");
  if (path == "keys") return serve_keys(log, exchange);
  if (path == "checkpoint")
    return when_current(keyspace, exchange, [&keyspace](const LogRequestPtr& request, bool current) {
      serve_checkpoint(keyspace, request, current);
    });
  const auto tile = proof::parse_tile_path(path);
  if (!tile) return answer_log(exchange, 404, "below /log/ there are checkpoint, keys and tile/\n");
  if (log.tree().holds(*tile) || log.tree().pruned(*tile)) return serve_tile(log.tree(), *tile, exchange);
  // Behind a load balancer, the checkpoint may have come from a member that is further.
  when_current(keyspace, exchange, [&log, tile = *tile](const LogRequestPtr& request, bool /*current*/) {
    serve_tile(log.tree(), tile, *request->exchange());
  });
}

}  // namespace

bool serve_log_page(runtime::Keyspace& keyspace, http::Exchange& exchange) {
  if (!exchange.path().starts_with(log_prefix)) return false;
  route_log(keyspace, exchange);
  return true;
}

}  // namespace quorate::server
