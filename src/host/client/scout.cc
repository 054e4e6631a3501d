#include "client/scout.h"

#include <algorithm>
#include <map>

#include <unistd.h>

#include "api/proto/pool.pb.h"
#include "client/etcd.h"
#include "client/frame.h"

namespace quorate::client {
namespace {

// Null unless the member can take requests, and its node has told its load.
const quoratepb::PoolNode* serving_node(const quoratepb::PoolSurveyResponse& pool,
                                        const rpc::pb::StatusResponse& status) {
  if (status.leader() == 0 || status.islearner()) return nullptr;
  std::uint64_t id = 0;
  for (const auto& keyspace : pool.keyspaces()) {
    for (const auto& replica : keyspace.replicas()) {
      if (replica.member() == status.header().member_id()) id = replica.node();
    }
  }
  const auto node = std::ranges::find(pool.nodes(), id, &quoratepb::PoolNode::id);
  if (node == pool.nodes().end()) return nullptr;
  return node->answered() && node->state() == "alive" && node->duty() == "active" ? &*node : nullptr;
}

}  // namespace

double chance_to_move(double load, double own, double least, std::size_t nodes) {
  constexpr double noise = 10;
  const double surplus = load - own - least;
  return surplus <= std::max(noise, least / 4) ? 0 : surplus / load / static_cast<double>(nodes);
}

Scout::Scout(Loop& loop, const Options& options)
    : loop_(loop),
      options_(options),
      rng_(static_cast<std::uint64_t>(Clock::now().time_since_epoch().count()) ^
           static_cast<std::uint64_t>(getpid()) << 40U) {}

std::unique_ptr<RawStream> Scout::ask(std::shared_ptr<Connection> connection, std::string_view path) {
  auto stream = std::make_unique<RawStream>(loop_, std::move(connection));
  stream->start(path, frame({}), true, options_.metadata);
  return stream;
}

std::optional<std::size_t> Scout::advise(const std::shared_ptr<Connection>& connection, std::size_t current) {
  ++calls_;
  const bool due = Clock::now() >= due_;
  if (!survey_) {
    if (!due) return std::nullopt;
    survey_ = ask(connection, "/quoratepb.Pool/Survey");
    due_ = Clock::now() + options_.command_timeout;
    return std::nullopt;
  }
  if (probes_.empty()) {
    if (!survey_->ended() && !due) return std::nullopt;
    pool_ = survey_->poll().value_or("");
    pool_.empty() ? rest()
                  : probe_all();  // a refusal has no answer, and a cluster without a pool an empty one
    return std::nullopt;
  }
  const auto ended = [](const Probe& each) {
    return each.unreachable || (each.status && each.status->ended());
  };
  if (!due && !std::ranges::all_of(probes_, ended)) return std::nullopt;
  const auto better = choose(current);
  rest();
  return better;
}

void Scout::probe_all() {
  due_ = Clock::now() + options_.command_timeout;
  for (const Endpoint& endpoint : options_.endpoints) {
    Probe& probe = probes_.emplace_back(Probe{std::make_shared<Connection>(loop_)});
    probe.connection->connect(endpoint, options_.dial_timeout, [this, &probe](const Status& status) {
      probe.unreachable = !status.ok();
      if (status.ok()) probe.status = ask(probe.connection, rpc::status.path);
    });
  }
}

std::optional<std::size_t> Scout::choose(std::size_t current) {
  quoratepb::PoolSurveyResponse pool;
  if (!pool.ParseFromString(pool_)) return std::nullopt;
  std::map<std::size_t, double> loads;  // by endpoint
  for (std::size_t at = 0; at < probes_.size(); ++at) {
    const auto answer = probes_[at].status ? probes_[at].status->poll() : std::nullopt;
    rpc::pb::StatusResponse status;
    if (!answer || !status.ParseFromString(*answer)) continue;
    if (const auto* node = serving_node(pool, status))
      loads[at] = static_cast<double>(node->requests_a_second());
  }
  if (loads.empty()) return std::nullopt;
  const auto [best, least] = *std::ranges::min_element(loads, {}, &decltype(loads)::value_type::second);
  if (!loads.contains(current)) return best;
  const double own =
      static_cast<double>(calls_) / std::chrono::duration<double>(Clock::now() - resting_since_).count();
  if (!rng_.chance(chance_to_move(loads[current], own, least, loads.size()))) return std::nullopt;
  return best;
}

void Scout::rest() {
  survey_.reset();
  probes_.clear();
  calls_ = 0;
  resting_since_ = Clock::now();
  due_ = resting_since_ + options_.balance_every;
}

}  // namespace quorate::client
