// What the parts of a member have in common: its store, its copy of the charter, and its ways out.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/dissemination.h"
#include "node/stateful.h"
#include "redis/ring/clock.h"
#include "redis/ring/messages.h"
#include "redis/ring/store.h"

namespace quorate::eventual {

struct Quorum {
  std::uint32_t r = 0;  // 0: a majority of the owners
  std::uint32_t w = 0;
  std::uint32_t n = 0;    // only the first so many owners are asked, while they answer. 0: all
  bool or_fewer = false;  // if fewer than R or W members can be reached, those do
};

struct Settings {
  std::string zone{};
  std::uint32_t n = 3;
  Quorum quorum{};
  Duration max_drift = 500ms;
  std::function<std::uint64_t()> unix_us{};
  dissemination::Factory gossip{};
  Duration patience = 500ms;     // with an owner; then a substitute counts in its place
  Duration time_out = 5s;        // of a request
  Duration round_time = 1s;      // at least, unless the ring moves or a member mends
  Duration drop_after = 10s;     // that a member which is to leave has been silent
  bool always_writable = false;  // a ring that is founded now; see Site::takes_fewer()
  bool best_effort = false;      // commands that need a log act on what their coordinator has seen
};

enum class Timer : std::uint8_t { tend = 1, coordinator, first_of_gossip };

// Counts the writes to the log. What waits for one waits for all before it. 0: nothing to wait for.
using Mark = std::uint64_t;

class Site {
 public:
  Site(node::Node& its_node, node::Stateful& its_group, Settings its_settings);

  [[nodiscard]] Instant now() const;
  [[nodiscard]] std::int64_t unix_ms() const { return static_cast<std::int64_t>(settings.unix_us() / 1000); }
  void set_timer(Timer timer, Instant at) const;
  void say(const std::string& words) const;
  [[nodiscard]] std::uint64_t next_id() { return ++last_id_; }

  [[nodiscard]] bool holds(std::size_t range) const { return among(ring[range].holders, self); }
  [[nodiscard]] bool owns_whole(std::size_t range) const { return whole && among(ring[range].owners, self); }
  [[nodiscard]] bool serves() const { return round && charter.places(self); }
  [[nodiscard]] Quorum quorum(Quorum asked) const;  // with R and W
  [[nodiscard]] Author& author();                   // of a write that is made now
  void adopt(Charter newer);

  // Whether a request that names no R and W makes do with the members that can be reached. Rings that release
  // 0.3 founded insist on a majority. A new member assumes a new ring until any member tells it otherwise.
  [[nodiscard]] bool takes_fewer() const {
    return always_writable_ && settings.quorum.r == 0 && settings.quorum.w == 0;
  }
  void note_first_start();
  void learn_defaults(const Status& status);

  // The disk.
  void record(const char* key, Bytes value);
  [[nodiscard]] Mark mark() const { return marks_ + (store.dirty() ? 1 : 0); }  // of all so far
  [[nodiscard]] bool durable(Mark its) const { return its <= durable_; }
  void persisted(Ticket upto);
  [[nodiscard]] Duration disk_time() const;  // that a write has taken lately

  // Messages go out at the end of the turn, in one frame for each member.
  void send(NodeId to, Message message, Mark after = 0);
  void send_row(NodeId to, Tag tag, std::string_view key, Bytes row);
  void greet(NodeId to) { outbox_[to]; }  // with the status alone
  [[nodiscard]] Status status() const;
  [[nodiscard]] std::vector<Message> end_turn();  // gives those to this member itself

  node::Node& node;
  node::Stateful& group;
  const Settings settings;
  const NodeId self;
  Store store;
  HybridClock clock;

  Charter charter;
  std::uint64_t charter_hash = 0;
  Ring ring;
  std::optional<Round> round;  // a member that joins learns it from another
  bool done = false;           // with that round
  bool whole = true;           // else it has lost its data, and does not have all of it again
  std::uint64_t term = 1;      // changes with the round and with the charter
  std::uint64_t requests = 0;

  // By range. A total must not leave this member before it is on its disk: after a crash the run would go on
  // from an earlier one.
  std::array<Mark, range_count> counted{};

 private:
  struct Writing {
    Ticket ticket;
    Instant since;
  };
  struct Parcel {
    std::vector<Message> messages;
    std::size_t bytes = 0;
  };
  void wrote(Ticket ticket);
  void post(NodeId to, Parcel parcel);

  Author author_;
  bool always_writable_ = false;
  std::uint64_t last_id_;
  Mark marks_ = 0;
  Mark durable_ = 0;
  std::deque<Writing> writing_;
  Duration disk_time_{};
  std::multimap<Mark, std::pair<NodeId, Message>> held_;
  std::map<NodeId, Parcel> outbox_;
};

}  // namespace quorate::eventual
