#include "redis/service/redis_backend.h"

#include <algorithm>
#include <utility>

#include "consul/service/consul_servers.h"
#include "server/space_watch.h"

namespace quorate::server {
namespace {

constexpr std::size_t redis_read_units = 4'000;  // at a stretch
constexpr std::size_t redis_reads_at_once = 4;   // each may build a reply of 64 MiB
constexpr std::size_t most_long_redis_reads = 1024;

}  // namespace

void RedisLogBackend::write(models::redis::Batch batch, Answered done) {
  // The model checks the quota itself, request by request. With a quota of 1 only what makes room goes
  // through.
  if (!why_no_room(served_, [] { return 0U; }).empty()) batch.quota = 1;
  served_.keyspace.propose(models::redis::encode(models::redis::Command(std::move(batch))),
                           [done = std::move(done)](const replica::Outcome<Bytes>& outcome) mutable {
                             outcome ? done(models::redis::decode_result(*outcome))
                                     : done(std::unexpected(outcome.error()));
                           });
}

void RedisLogBackend::read(models::redis::Batch batch, Answered done) {
  served_.keyspace.read(replicated_log::ReadMode::quorum,
                        [this, alive = alive_, batch = std::move(batch),
                         done = std::move(done)](const replica::Outcome<Index>& outcome) mutable {
                          if (!*alive) return;
                          outcome ? read_now(std::move(batch), std::move(done))
                                  : done(std::unexpected(outcome.error()));
                        });
}

// A snapshot of the engine is dear. So it is taken only for a request that has turned out to be long.
void RedisLogBackend::read_now(models::redis::Batch batch, Answered done) {
  models::redis::Result result = model().read(batch, redis_read_units);
  if (!result.ends.empty()) return done(std::move(result));
  if (long_reads_.size() == most_long_redis_reads) return done(std::unexpected(replica::Failure::overloaded));
  batch.requests.resize(1);
  long_reads_.push_back({model().begin_reading(std::move(batch)), std::move(done)});
  if (long_reads_.size() == 1) step_soon();
}

// By a timer: posted steps would run many in a row, before the node has its turn.
void RedisLogBackend::step_soon() {
  next_step_.expires_after(std::chrono::microseconds(50));
  next_step_.async_wait([this, alive = alive_](const boost::system::error_code& error) {
    if (!error && *alive) step();
  });
}

void RedisLogBackend::step() {
  LongRead first = std::move(long_reads_.front());
  long_reads_.pop_front();
  auto result = first.reading->go_on(redis_read_units);
  if (result) {
    if (!long_reads_.empty()) step_soon();
    return first.done(std::move(*result));
  }
  const std::size_t in_front = std::min(long_reads_.size(), redis_reads_at_once - 1);
  long_reads_.insert(long_reads_.begin() + static_cast<std::ptrdiff_t>(in_front), std::move(first));
  step_soon();
}

api::redis::Standing redis_standing(const Served& served) {
  const auto its = standing_of(served);
  api::redis::Standing standing{served.config.name,
                                served.keyspace.protocol_name(),
                                served.node.id().value,
                                its.leader.value,
                                its.term,
                                served.keyspace.replica().applied().value,
                                {}};
  // A seat has no address of its own.
  const node::Seating* pool = served.keyspace.seated() ? served.node.seating() : nullptr;
  auto nodes = pool != nullptr ? pool->nodes() : node::Io::Addresses();
  for (const auto& server : its.servers) {
    std::string address = pool != nullptr ? "-" : server.address;
    if (const auto& urls = nodes[server.id]; !urls.empty())
      address = net::to_string(net::parse_own_address(urls.front()).value_or(net::Address{urls.front()}));
    standing.members.push_back({server.id.value, std::move(address), server.voter});
  }
  return standing;
}

void change_redis(const Served& served, const api::redis::Change& change, api::redis::Backend::Changed done) {
  using Kind = api::redis::Change::Kind;
  if (served.managed()) {
    return done(
        std::unexpected("a pool runs this keyspace. Use quorate keyspace set, and quorate node drain"));
  }
  if (change.kind == Kind::protocol) {
    return served.node.change_protocol(
        served.keyspace, change.name,
        [done = std::move(done)](const auto& now) { now ? done({}) : done(std::unexpected(now.error())); });
  }
  change_server(served, {change.name, "", change.kind == Kind::remove, change.kind == Kind::voter},
                [done = std::move(done)](std::expected<void, std::string> changed) {
                  if (!changed && changed.error().contains("voter=false"))
                    changed = std::unexpected("too few voters would answer after this change");
                  done(std::move(changed));
                });
}

}  // namespace quorate::server
