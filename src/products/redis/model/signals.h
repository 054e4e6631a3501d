// What the model tells the port of its own node while it applies commands: messages for subscribers, and keys
// that blocked clients may be waiting for. Every replica applies every command, so every node hears all of
// them. No state and no reply depends on whether anybody listens.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "redis/model/store.h"

namespace quorate::models::redis {

struct Published {
  std::string channel;
  std::string text;
  bool sharded = false;  // by SPUBLISH
};

struct ReadyKey {
  std::uint8_t database = 0;
  std::string name;
  std::uint64_t clients = 0;  // so many may find something there
};

struct Signals {
  std::vector<Published> messages{};
  std::vector<ReadyKey> ready{};
  bool interrupted = false;  // the state was replaced by a snapshot, so signals were missed
};

class SignalListener {
 public:
  SignalListener() = default;
  SignalListener(const SignalListener&) = delete;
  SignalListener& operator=(const SignalListener&) = delete;
  virtual ~SignalListener() = default;

  [[nodiscard]] virtual bool has_subscribers() const = 0;
  [[nodiscard]] virtual bool has_blocked_clients() const = 0;
  virtual void hear(Signals signals) = 0;  // from within the replica: it must not propose anything
};

// The letters of the setting notify-keyspace-events, in the order of Redis's CONFIG GET. Nothing: one of them
// is not supported.
[[nodiscard]] std::optional<std::string> normal_event_classes(std::string_view letters);

// The part of the model that release 0.3 lacks, as commands see it. Its two settings are copies of rows.
struct Extension {
  void load(const storage::Reader& state);
  void mark_used(Store& store);
  void set_event_classes(Store& store, std::string letters);

  void publish(std::string_view channel, std::string_view text, bool sharded = false);
  void wake(std::uint8_t database, std::string_view name, std::uint64_t clients);
  // A keyspace notification, if its class is turned on.
  void notify(char event_class, std::string_view event, std::uint8_t database, std::string_view name);

  bool used = false;  // a command with flag::added was logged, so the state relies on the ability
  std::string event_classes;
  bool wants_messages = false;
  bool wants_ready_keys = false;
  Signals signals;  // since the last batch was committed
};

// The usual name of the notification for a change that this command makes.
[[nodiscard]] std::string_view event_of(std::string_view command);

}  // namespace quorate::models::redis
