// What the port needs of a keyspace. It knows nothing of how batches are replicated.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "backup/stream.h"
#include "redis/model/batch.h"
#include "redis/model/signals.h"
#include "redis/model/state.h"
#include "replica/operations.h"

namespace quorate::api::redis {

// What this node believes, without asking another.
struct Standing {
  struct Member {
    std::uint64_t id = 0;
    std::string address;  // where its peers reach it
    bool voter = true;
    std::string note{};  // behind its role
  };
  std::string keyspace;
  std::string protocol;
  std::uint64_t self = 0;
  std::uint64_t leader = 0;  // 0: none
  std::uint64_t term = 0;
  std::uint64_t applied = 0;
  std::vector<Member> members;
  // Under gossip.
  std::uint32_t n = 0;
  std::uint32_t r = 0;
  std::uint32_t w = 0;
  std::vector<std::pair<const char*, std::uint64_t>> figures{};
};

// What an operator asks for.
struct Change {
  enum class Kind : std::uint8_t { learner, voter, remove, protocol };
  Kind kind = Kind::learner;
  std::string name;  // a member's address for peers, or a protocol
};

// Each `done` is called once, possibly before the call returns.
class Backend {
 public:
  using Answered = std::move_only_function<void(replica::Outcome<models::redis::Result>)>;
  using Changed = std::function<void(std::expected<void, std::string>)>;

  Backend() = default;
  Backend(const Backend&) = delete;
  Backend& operator=(const Backend&) = delete;
  virtual ~Backend() = default;

  virtual void write(models::redis::Batch batch, Answered done) = 0;
  virtual void read(models::redis::Batch batch, Answered done) = 0;  // none of its commands writes

  // Under gossip: whether commands that need a log are accepted all the same, with weaker promises.
  [[nodiscard]] virtual bool best_effort() const { return false; }
  // Under a log protocol. The first tells in words which member lacks the commands with flag::added.
  [[nodiscard]] virtual std::expected<void, std::string> all_have_added_commands() const { return {}; }
  [[nodiscard]] virtual std::string event_classes() const { return {}; }
  virtual void listen(const std::shared_ptr<models::redis::SignalListener>& /*listener*/) {}

  [[nodiscard]] virtual const models::redis::State& state() const = 0;  // of this node's copy
  [[nodiscard]] virtual Standing standing() const = 0;
  virtual void change(const Change& change, Changed done) = 0;
  [[nodiscard]] virtual backup::StreamPtr backup_file(backup::Label label) = 0;
  [[nodiscard]] virtual backup::Label backup_label() const = 0;  // of one that begins now, and needs a quorum
};

}  // namespace quorate::api::redis
