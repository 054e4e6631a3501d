#include "redis/api/audience.h"

#include <algorithm>

#include "redis/api/conversation.h"

namespace quorate::api::redis {
namespace {

// A pattern may cost its length for each byte of a channel's name. One that takes longer than this does not
// match.
bool matches_channel(std::string_view pattern, std::string_view channel) {
  std::int64_t steps = 1'000'000;
  return models::redis::matches(pattern, channel, steps);
}

}  // namespace

void Audience::remove(Topics& from, const std::string& name, std::uint64_t number) {
  const auto found = from.find(name);
  if (found != from.end() && found->second.erase(number) != 0 && found->second.empty()) from.erase(found);
}

bool Audience::has_subscribers() const { return !std::ranges::all_of(topics_, &Topics::empty); }

std::uint64_t Audience::receivers(std::string_view channel, bool sharded) {
  const Topics& named = topics(sharded ? Subscription::shard : Subscription::channel);
  const auto found = named.find(channel);
  std::uint64_t count = found == named.end() ? 0 : found->second.size();
  for (const auto& [pattern, clients] : topics(Subscription::pattern)) {
    if (!sharded && matches_channel(pattern, channel)) count += clients.size();
  }
  return count;
}

void Audience::wake(std::string_view key, std::uint64_t clients) {
  const auto found = blocked.find(key);
  if (found == blocked.end()) return;
  for (auto at = found->second.begin(); at != found->second.end() && clients != 0; ++at, --clients)
    at->second->wake();
}

void Audience::deliver(const models::redis::Published& message) {
  const Topics& named = topics(message.sharded ? Subscription::shard : Subscription::channel);
  if (const auto found = named.find(message.channel); found != named.end()) {
    const std::array<std::string_view, 3> words{message.sharded ? "smessage" : "message", message.channel,
                                                message.text};
    for (const auto& [id, client] : found->second) client->push(words);
  }
  for (const auto& [pattern, clients] : topics(Subscription::pattern)) {
    if (message.sharded || !matches_channel(pattern, message.channel)) continue;
    const std::array<std::string_view, 4> words{"pmessage", pattern, message.channel, message.text};
    for (const auto& [id, client] : clients) client->push(words);
  }
}

void Audience::hear(models::redis::Signals signals) {
  for (const auto& message : signals.messages) deliver(message);
  for (const auto& key : signals.ready) wake(static_cast<char>(key.database) + key.name, key.clients);
  if (!signals.interrupted) return;
  // A closed connection is how Redis tells a subscriber that it may have missed something.
  for (const Topics& each : topics_) {
    for (const auto& [name, clients] : each) {
      for (const auto& [id, client] : clients) client->hang_up();
    }
  }
  for (const auto& [key, clients] : blocked) wake(key, UINT64_MAX);
}

}  // namespace quorate::api::redis
