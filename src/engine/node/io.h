// What a running node needs of its machine. The runtime has threads, sockets and files behind it, and the
// simulator a queue of events. No call enters the node again: answers come as later calls of Node.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "core/effects.h"
#include "storage/engine.h"
#include "storage/wal.h"

namespace quorate::node {

class Io {
 public:
  Io() = default;
  Io(const Io&) = delete;
  Io& operator=(const Io&) = delete;
  virtual ~Io() = default;

  [[nodiscard]] virtual Env env() = 0;  // of this moment
  virtual void wake() = 0;              // a turn is due, also if nothing arrives

  // Links. A frame may be lost. It may go to this node itself.
  virtual void send(NodeId to, KeyspaceId group, Bytes frame) = 0;
  virtual void announce(KeyspaceId channel, const Bytes& word) = 0;  // to all peers, before the turn ends
  using Addresses = std::map<NodeId, std::vector<std::string>>;
  virtual void link(const Addresses& peers) = 0;           // these are dialled from now on
  virtual void hush(const std::set<NodeId>& /*peers*/) {}  // the pulse watches these, so their links may idle
  [[nodiscard]] virtual std::string key_of(NodeId member) const = 0;  // empty if none is known
  virtual void keep_key(NodeId member, const std::string& key) = 0;

  // The log. Answered by Node::persisted, in order.
  virtual void append(KeyspaceId group, Ticket ticket, std::vector<Write> writes) = 0;
  virtual void write_log() = 0;    // something long follows: what was appended should not wait for it
  virtual void hand_over_log() {}  // what another lane appends from now on comes behind what this one has
  [[nodiscard]] virtual storage::Wal::Stats log_stats() const = 0;
  [[nodiscard]] virtual std::optional<storage::Disk::Space> space() = 0;  // of the log's disk

  // Timers. Answered by Node::timer. A timer replaces one of the same group and id.
  virtual void set_timer(KeyspaceId group, TimerId id, Instant at) = 0;
  virtual void cancel_timer(KeyspaceId group, TimerId id) = 0;

  // Makes a state durable in the background. It holds the entries up to `upto`.
  using Flushed = std::move_only_function<void(const storage::IoResult<void>&)>;
  virtual void flush(KeyspaceId group, Index upto, storage::Engine& state, Flushed done) = 0;
  // Returns when no flush uses the group's state any more. One that had not begun may be dropped.
  virtual void end_flush(KeyspaceId group) = 0;

  // Runs `job` on another thread, and then `done` on the group's own. Jobs may end in any order.
  using Work = std::move_only_function<void()>;
  virtual void work(KeyspaceId group, Work job, Work done) = 0;
};

[[nodiscard]] inline std::size_t entry_bytes(const std::vector<Write>& writes) {
  std::size_t bytes = 0;
  for (const auto& write : writes) {
    if (const auto* append = std::get_if<AppendEntries>(&write)) {
      for (const auto& entry : append->entries) bytes += entry.payload.size();
    }
  }
  return bytes;
}

}  // namespace quorate::node
