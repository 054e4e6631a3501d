// Redis's data types and scripts as a state machine (models/model.h). README.md has the overview.
#pragma once

#include <memory>
#include <optional>

#include "models/model.h"
#include "redis/model/batch.h"
#include "redis/model/state.h"

namespace quorate::models::redis {

// The leader's model should be asked for a tick this often. It takes one only when that is of use.
inline constexpr Duration tick_interval = 25ms;

// Members of release 0.3 lack it. The first command with flag::added that writes makes the state rely on it.
inline constexpr const char* added_commands_ability = "Redis commands of release 0.4";

class ScriptEngine;
class SignalListener;
struct Extension;

// A long read, of the state as it was when the read began.
class Reading {
 public:
  Reading() = default;
  Reading(const Reading&) = delete;
  Reading& operator=(const Reading&) = delete;
  virtual ~Reading() = default;
  [[nodiscard]] virtual std::optional<Result> go_on(std::size_t units) = 0;  // of models::Pace
};

class RedisModel final : public Model {
 public:
  RedisModel();  // it refuses scripts
  explicit RedisModel(std::shared_ptr<ScriptEngine> scripts);
  ~RedisModel() override;

  // Both need a state in which no command is half done, as a linearizable read finds it.
  // The replies to as many requests as `units` suffice for. That may be none.
  [[nodiscard]] Result read(const Batch& batch, std::size_t units);
  [[nodiscard]] std::unique_ptr<Reading> begin_reading(Batch batch) const;

  [[nodiscard]] const State& state() const { return state_; }
  [[nodiscard]] const Extension& extension() const { return *extension_; }
  void listen(std::weak_ptr<SignalListener> listener) { listener_ = std::move(listener); }

  void open(storage::Engine& state) override;
  Bytes apply(const Bytes& command, storage::Transaction& txn) override;
  std::optional<Bytes> begin(const Bytes& command, storage::Transaction& txn, Pace& pace) override;
  std::optional<Bytes> begin_at(const Place& place, const Bytes& command, storage::Transaction& txn,
                                Pace& pace) override;
  std::optional<Bytes> go_on() override;
  void settle(storage::Transaction& txn) override;
  void committed(Index index) override;
  std::optional<Bytes> periodic(const ClockReading& now) override;
  // The request is an encoded Batch, and the answer an encoded Result. While a command is half done, that
  // has no replies.
  Bytes query(const Bytes& request) override;
  [[nodiscard]] Bytes digest() const override;
  [[nodiscard]] std::unique_ptr<storage::Inspection> inspection() const override;
  [[nodiscard]] Duration may_rest() const override;
  [[nodiscard]] std::vector<std::string> abilities() const override { return {added_commands_ability}; }
  [[nodiscard]] std::vector<std::string> relies_on() const override;

 private:
  struct Applying;

  storage::Engine* engine_ = nullptr;
  State state_;
  bool unsaved_ = false;
  std::shared_ptr<ScriptEngine> scripts_;  // a long read shares it
  std::unique_ptr<Extension> extension_;
  std::weak_ptr<SignalListener> listener_;
  std::unique_ptr<Applying> applying_;
};

}  // namespace quorate::models::redis
