// What one thread does of a node's work (docs/adr/0023-lanes.md). The *home* lane has the links, the pool and
// some keyspaces. Each other lane has only keyspaces. A node without a crew has only the home lane.
//
// A lane owns its keyspaces. Whoever else touches one first makes all lanes stand still. What the node knows
// besides, any lane may read, and it changes only while all stand still.
#pragma once

#include <atomic>
#include <cstddef>
#include <set>
#include <utility>
#include <vector>

#include "node/busy.h"
#include "node/crew.h"
#include "node/io.h"

namespace quorate::node {

class Node;

// No keyspace has this name, so 0.1 and 0.2 drop its frames.
[[nodiscard]] KeyspaceId busy_channel();

class Lane {
 public:
  Lane(Node& node, Io& io) : node_(&node), io_(&io) {}
  Lane(const Lane&) = delete;
  Lane& operator=(const Lane&) = delete;

  [[nodiscard]] Io& io() const { return *io_; }

  // For whoever drives it.
  void begin_turn();
  [[nodiscard]] bool turn();  // true if there is more to do at once
  [[nodiscard]] bool stirred() const { return !stirred_.empty(); }
  void tell_if_busy();  // between two pieces of work

  // For its groups.
  void stir(KeyspaceId keyspace) { stirred_.push_back(keyspace); }  // it wants a turn
  void send(NodeId to, KeyspaceId group, Bytes frame);
  void persist(KeyspaceId group, Ticket ticket, std::vector<Write> writes);
  void weigh(std::size_t bytes);                                        // that are about to be handled
  [[nodiscard]] std::set<KeyspaceId>& adapting() { return adapting_; }  // these hear of links that close
  // Whether the silence of others is excused for a keyspace with this leader.
  [[nodiscard]] bool excused(NodeId leader, Instant at) const;

  // For those on other lanes.
  [[nodiscard]] bool foreign() const { return crew_ != nullptr && &crew_->here() != this; }
  void claim() const {  // the caller may touch what this lane owns
    if (foreign()) crew_->gather();
  }
  void run(Crew::Call call) { foreign() ? crew_->pass(*this, std::move(call)) : call(); }  // now, or soon
  // `done` for a request to this lane. It will run on the lane of the caller.
  template <class Done>
  [[nodiscard]] Done back(Done done) const;

  // While it lasts, the caller works for that lane: what it starts goes on there.
  class Visit {
   public:
    explicit Visit(Lane& lane);
    ~Visit();
    Visit(const Visit&) = delete;
    Visit& operator=(const Visit&) = delete;

   private:
    Lane* from_ = nullptr;
  };

 private:
  friend class Lanes;

  void announce(Duration busy_for);
  [[nodiscard]] Instant others_busy_until() const;

  Node* node_;
  Io* io_;
  Crew* crew_ = nullptr;  // null while this is the only lane
  std::size_t keyspaces_ = 0;
  std::vector<KeyspaceId> stirred_;
  std::set<KeyspaceId> adapting_;
  Busy load_;
  std::atomic<Instant> busy_until_{Instant::min()};  // as its peers were told
};

template <class Done>
Done Lane::back(Done done) const {
  if (!foreign()) return done;
  return [lane = &crew_->here(), done = std::move(done)](auto... outcome) mutable {
    lane->run([done = std::move(done), ... outcome = std::move(outcome)]() mutable {
      done(std::move(outcome)...);
    });
  };
}

inline Lane::Visit::Visit(Lane& lane) {
  if (!lane.foreign()) return;
  lane.crew_->gather();
  from_ = &lane.crew_->here();
  lane.crew_->work_for(lane);
}

inline Lane::Visit::~Visit() {
  if (from_ != nullptr) from_->crew_->work_for(*from_);
}

// All lanes of a node, and which keyspace goes where.
class Lanes {
 public:
  Lanes(Node& node, Io& io) : home_(node, io) {}

  void hire(Crew& crew) { crew_ = &crew; }
  [[nodiscard]] Lane& home() { return home_; }
  [[nodiscard]] const Lane& home() const { return home_; }
  [[nodiscard]] Lane& here() { return home_.foreign() ? crew_->here() : home_; }
  [[nodiscard]] const std::vector<Lane*>& all() const { return all_; }
  void gather() const {  // before anything changes that every lane reads
    if (all_.size() > 1) crew_->gather();
  }

  [[nodiscard]] Lane& emptiest();  // a new one, while the crew has room and none is empty
  static void count(Lane& lane, int keyspaces) { lane.keyspaces_ += static_cast<std::size_t>(keyspaces); }

  void peer_is_busy(NodeId peer, Duration time);
  void peer_is_gone(NodeId peer);

 private:
  Lane home_;
  std::vector<Lane*> all_{&home_};
  Crew* crew_ = nullptr;
};

}  // namespace quorate::node
