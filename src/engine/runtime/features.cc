#include "runtime/features.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace quorate::runtime {
namespace {

constexpr std::chrono::seconds time_to_tell_features{3};
constexpr std::size_t most_features_of_a_peer = 256;

void add_feature(std::vector<Feature>& all, const std::string& name, const std::string& keyspace) {
  if (std::ranges::count(all, name, &Feature::name) == 0) all.push_back({name, keyspace});
}

void add_kind(std::vector<Feature>& all, const net::HostedKeyspace& keyspace) {
  if (!keyspace.model.empty()) add_feature(all, "the model " + keyspace.model, keyspace.name);
  if (!keyspace.protocol.empty()) add_feature(all, "the protocol " + keyspace.protocol, keyspace.name);
  if (keyspace.generation != 0) add_feature(all, "a change of protocol", keyspace.name);
}

}  // namespace

std::vector<Feature> features_of(const node::Node& node, const node::Keyspaces& keyspaces) {
  std::vector<Feature> all;
  if (node.seating() != nullptr) add_feature(all, "a pool", {});
  for (const auto& [id, keyspace] : keyspaces) {
    const std::string& name = keyspace->name();
    add_kind(all,
             {name, keyspace->protocol_name(), keyspace->generation().number, {}, keyspace->model_name()});
    for (const std::string& ability : keyspace->replica().relies_on()) add_feature(all, ability, name);
    if (keyspace->byzantine() && keyspace->replica().rejoining())
      add_feature(all, "an unfinished repair under a Byzantine protocol", name);
  }
  for (const auto& [id, group] : node.stateful()) {
    const node::KeyspaceConfig& config = group->config();
    add_kind(all, {config.name, std::string(config.descriptor().name), 0, {}, config.model_name});
  }
  return all;
}

void FeatureSurvey::collect(Done done) {
  const std::uint64_t id = ++last_id_;
  Open& open = open_[id];
  open.done = std::move(done);
  open.result = {own_(), answering_};
  for (const auto& [peer, features] : of_earlier_releases_)
    open.result.features.insert(open.result.features.end(), features.begin(), features.end());
  if (answering_.empty()) return finish(id);
  open.timer = std::make_unique<boost::asio::steady_timer>(context_, time_to_tell_features);
  open.timer->async_wait([this, id, alive = std::weak_ptr(alive_)](boost::system::error_code cancelled) {
    if (!cancelled && !alive.expired()) finish(id);
  });
  for (const NodeId peer : answering_) tell_(peer, AskFeatures{id});
}

void FeatureSurvey::finish(std::uint64_t id) {
  if (auto ended = open_.extract(id)) ended.mapped().done(std::move(ended.mapped().result));
}

void FeatureSurvey::met(NodeId peer, const net::Hosted& hosted, bool answers) {
  disconnected(peer);
  if (answers) return (void)answering_.insert(peer);
  for (const net::HostedKeyspace& keyspace : hosted.keyspaces) add_kind(of_earlier_releases_[peer], keyspace);
}

void FeatureSurvey::disconnected(NodeId peer) {
  answering_.erase(peer);
  of_earlier_releases_.erase(peer);
}

void FeatureSurvey::receive(NodeId from, const NodeMessage& message) {
  if (const auto* asked = std::get_if<AskFeatures>(&message))
    return tell_(from, FeaturesInUse{asked->id, own_()});
  const auto* told = std::get_if<FeaturesInUse>(&message);
  const auto open = told != nullptr ? open_.find(told->id) : open_.end();
  if (open == open_.end() || open->second.result.silent.erase(from) == 0) return;
  Result& result = open->second.result;
  const auto count = static_cast<std::ptrdiff_t>(std::min(told->features.size(), most_features_of_a_peer));
  result.features.insert(result.features.end(), told->features.begin(), told->features.begin() + count);
  if (result.silent.empty()) finish(told->id);
}

}  // namespace quorate::runtime
