#include "server/far/far_keyspace.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <spdlog/spdlog.h>

#include "http/text.h"
#include "registry/witnessed.h"
#include "server/far/place_text.h"
#include "server/listeners.h"

namespace quorate::server {
namespace {

class WitnessService final : public Service {
 public:
  explicit WitnessService(const Served& served) : served_(served), listeners_(served) {}

  std::expected<void, std::string> listen() override {
    auto opened = listeners_.open_tls(http::http_protocols);
    http::Limits limits;
    limits.descriptors = served_.descriptors;
    limits.shutdown_grace = 300ms;
    for (const auto& address : served_.config.listen) {
      if (opened) opened = listeners_.listen(address, listeners_.pages(), "a witness's pages", limits);
    }
    if (!opened) return opened;
    opened = listeners_.listen_for_metrics();
    if (opened || !served_.config.zookeeper.metrics_may_fail) return opened;
    spdlog::warn("{}; it goes on without", opened.error());
    return {};
  }

  void start(std::function<void()> ready) override {
    spdlog::info("keyspace {}: this node is a witness, and serves no clients", served_.config.name);
    ready();
  }
  void shutdown(std::function<void()> done) override { listeners_.shutdown(std::move(done)); }
  runtime::Keyspace& keyspace() override { return served_.keyspace; }

 private:
  const Served served_;
  Listeners listeners_;
};

struct RevisionWait {
  runtime::Keyspace* keyspace;
  std::function<bool()> reached;
  std::chrono::steady_clock::time_point deadline;
  replica::ReadDone done;
};

// It looks again after each entry. That costs no message.
void await_revision(RevisionWait wait) {
  runtime::Keyspace& keyspace = *wait.keyspace;
  const Index applied = keyspace.replica().applied();
  if (wait.reached()) return wait.done(applied);
  if (std::chrono::steady_clock::now() >= wait.deadline)
    return wait.done(std::unexpected(replica::Failure::timed_out));
  keyspace.read_from(applied + 1, [wait = std::move(wait)](const replica::Outcome<Index>& outcome) mutable {
    if (outcome) return await_revision(std::move(wait));
    const bool waited = outcome.error() == replica::Failure::no_leader;  // it has asked none
    wait.done(std::unexpected(waited ? replica::Failure::timed_out : outcome.error()));
  });
}

}  // namespace

std::expected<void, std::string> set_far(const Keyspace& keyspace, runtime::KeyspaceConfig& replica) {
  replica.replica.far = keyspace.far;
  replica.replica.far.resume_within = 5min;
  if (!keyspace.far.witness) return {};
  const std::string subject = "keyspace '" + keyspace.name + "': a witness ";
  if (!registry::bears_witnesses(*replica.runs)) {
    std::string able;
    for (const Descriptor& each : registry::witnessed())
      able.append(able.empty() ? "" : ", ").append(each.name);
    return std::unexpected(subject + "can not run " + keyspace.protocol + "; it runs: " + able);
  }
  if (keyspace.verifiable) return std::unexpected(subject + "can not keep a verifiable log");
  replica.may_run = registry::witnessed();
  // Protocols hold their log in memory. The tail may take half of what this keyspace has.
  replica::Far& far = replica.replica.far;
  far.tail_bytes = std::min<std::uint64_t>(far.tail_bytes, 8 * replica.settings.keep_bytes);
  replica.settings.keep_bytes = 256U << 10U;
  replica.replica.flush_after_bytes = std::min<std::uint64_t>(replica.replica.flush_after_bytes, 1U << 20U);
  replica.replica.recent_bytes = 1U << 20U;
  return {};
}

std::unique_ptr<Service> serve_witness(const Served& served) {
  return std::make_unique<WitnessService>(served);
}

bool serve_place_page(runtime::Keyspace& keyspace, http::Exchange& exchange) {
  if (exchange.path() != "/place") return false;
  const replica::Chart chart = keyspace.replica().chart(keyspace.lane().io().env().now);
  if (http::query_value(exchange.query(), "format") == "json") {
    http::answer_text(exchange, 200, "application/json", place_json(chart));
  } else {
    http::answer_text(exchange, 200, "text/plain; charset=utf-8", place_text(chart));
  }
  return true;
}

void read_at(runtime::Keyspace& keyspace, const replica::ReadLevel& level,
             std::function<std::int64_t()> present, replica::ReadDone done) {
  using enum replica::ReadLevel::Kind;
  if (level.kind == linearizable) return keyspace.read(replicated_log::ReadMode::quorum, std::move(done));
  if (level.kind == lease) return keyspace.read(replicated_log::ReadMode::lease, std::move(done));
  if (level.kind == stale) return keyspace.read_stale(level.stale, std::move(done));
  await_revision({&keyspace, [now = std::move(present), least = level.revision] { return now() >= least; },
                  std::chrono::steady_clock::now() + replica::Config().request_timeout, std::move(done)});
}

}  // namespace quorate::server
