// Subscriptions belong to a connection. PUBLISH goes through the log, so every node hears every message.
#include <algorithm>

#include <fmt/format.h>

#include "redis/api/conversation.h"

namespace quorate::api::redis {
namespace {

constexpr std::size_t most_unread_messages = 32U << 20U;  // bytes
constexpr std::size_t bytes_of_a_subscription = 128;      // beside its name
constexpr std::size_t most_subscription_bytes = 64U << 20U;

Subscription subscription_of(std::string_view command) {
  if (command.starts_with('p')) return Subscription::pattern;
  return command == "ssubscribe" || command == "sunsubscribe" ? Subscription::shard : Subscription::channel;
}

}  // namespace

bool Conversation::subscribed() const { return subscription_bytes_ != 0; }

void Conversation::confirm_subscription(std::string_view command, const std::string* name) {
  const auto size_of = [this](Subscription kind) { return subscriptions(kind).size(); };
  reply_.push(3);
  reply_.bulk(command);
  name != nullptr ? reply_.bulk(*name) : reply_.null();
  reply_.count(subscription_of(command) == Subscription::shard
                   ? size_of(Subscription::shard)
                   : size_of(Subscription::channel) + size_of(Subscription::pattern));
}

void Conversation::subscribe(Words words) {
  const std::string command = models::redis::lower(words[0]);
  const Subscription kind = subscription_of(command);
  if (subscription_bytes_ > most_subscription_bytes)
    return reply_.error("ERR this client has too many subscriptions");
  for (const std::string_view word : words.subspan(1)) {
    const auto [name, fresh] = subscriptions(kind).emplace(word);
    if (fresh) subscription_bytes_ += bytes_of_a_subscription + word.size();
    port_.audience->topics(kind)[*name][id_] = this;
    confirm_subscription(command, &*name);
  }
}

void Conversation::end_subscription(Subscription kind, const std::string& name) {
  Audience::remove(port_.audience->topics(kind), name, id_);
  if (subscriptions(kind).erase(name) != 0) subscription_bytes_ -= bytes_of_a_subscription + name.size();
}

void Conversation::unsubscribe(Words words) {
  const std::string command = models::redis::lower(words[0]);
  const Subscription kind = subscription_of(command);
  std::vector<std::string> names(words.begin() + 1, words.end());
  if (names.empty()) names.assign(subscriptions(kind).begin(), subscriptions(kind).end());
  if (names.empty()) confirm_subscription(command, nullptr);
  for (const std::string& name : names) {
    end_subscription(kind, name);
    confirm_subscription(command, &name);
  }
}

void Conversation::end_subscriptions() {
  for (const Subscription kind : {Subscription::channel, Subscription::pattern, Subscription::shard}) {
    while (!subscriptions(kind).empty()) end_subscription(kind, std::string(*subscriptions(kind).begin()));
  }
}

// Under RESP2 a client could not tell the reply to another command from a message.
bool Conversation::answers_as_subscriber(const Signature& command, Words words) {
  if (!subscribed() || reply_.resp3 || command.name.ends_with("subscribe") || command.name == "quit" ||
      command.name == "reset")
    return false;
  if (command.name == "ping" && words.size() <= 2) {
    reply_.array(2);
    reply_.bulk("pong");
    reply_.bulk(words.size() == 2 ? words[1] : "");
  } else {
    reply_.error(
        fmt::format("ERR Can't execute '{}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET "
                    "are allowed in this "
                    "context",
                    command.name));
  }
  return true;
}

void Conversation::push(Words words) {
  if (ended_) return;
  connection_.flush_soon();
  if (unread_ > (port_.backlog->flooded() ? http::Backlog::small : most_unread_messages))
    return drop("it subscribes to more messages than it reads");
  Reply message(reply_.resp3);
  message.push(words.size());
  for (const std::string_view word : words) message.bulk(word);
  output_.put(message.text);
  unread_ += message.text.size();
  count_memory();
}

void Conversation::pubsub(Words words) {
  Audience& audience = *port_.audience;
  const bool sharded = is(words[1], "shardchannels") || is(words[1], "shardnumsub");
  const Audience::Topics& channels = audience.topics(sharded ? Subscription::shard : Subscription::channel);
  if (is(words[1], sharded ? "shardchannels" : "channels") && words.size() <= 3) {
    std::int64_t steps = 32'000'000;
    std::size_t told = 0;
    for (const auto& [name, clients] : channels) {
      if (words.size() == 2 || models::redis::matches(words[2], name, steps)) reply_.bulk(name), ++told;
    }
    reply_.array_at(0, told);
  } else if (is(words[1], sharded ? "shardnumsub" : "numsub")) {
    reply_.array(2 * (words.size() - 2));
    for (const std::string_view name : words.subspan(2)) {
      const auto found = channels.find(name);
      reply_.bulk(name);
      reply_.count(found == channels.end() ? 0 : found->second.size());
    }
  } else if (is(words[1], "numpat") && words.size() == 2) {
    reply_.count(audience.topics(Subscription::pattern).size());
  } else {
    no_subcommand(words, "PUBSUB CHANNELS, NUMSUB, NUMPAT, SHARDCHANNELS and SHARDNUMSUB");
  }
}

}  // namespace quorate::api::redis
