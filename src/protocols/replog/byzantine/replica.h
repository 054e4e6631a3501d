// What a replica of a log among liars does whatever orders that log: its clients' requests, and the states
// that replicas bring to each other. A protocol derives from Speaker (speaker.h), which derives from this,
// and orders.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <boost/describe.hpp>

#include "core/byzantine_log.h"
#include "replog/byzantine/messages.h"
#include "replog/byzantine/notary.h"

namespace quorate::byzantine {

inline constexpr const char* origin_key = "byzantine/origin";
struct Origin {  // where and with whom this log began
  Index index;
  Membership membership;
  Epoch view;               // the first one
  std::uint64_t lives = 0;  // of this replica's host as a client
};
BOOST_DESCRIBE_STRUCT(Origin, (), (index, membership, view, lives))
inline constexpr const char* founded_key = "byzantine/founded";  // Founded: on which the log stands

struct StateOptions {                           // when hosts keep their state; equal at all replicas
  std::uint64_t interval = 4096;                // slots
  std::uint64_t bytes = 8U << 20U;              // or behind so many bytes of values
  std::size_t most_waiting_bytes = 64U << 20U;  // of each client
};

class Replica {
 public:
  virtual ~Replica() = default;

  // For tests and checks between nodes.
  [[nodiscard]] Index executed() const { return executed_; }

 protected:
  using Event = byzantine_log::Event;
  using Refusal = byzantine_log::Refusal;

  struct Waiting {  // a request that is not executed
    byzantine::Request request;
    std::uint64_t arrival = 0;
    Epoch proposed;
    Instant came;
  };

  Replica(byzantine_log::Settings settings, StateOptions states)
      : settings_(std::move(settings)), bare_(settings_.bare), states_(states) {}

  // What the protocol has to say.
  [[nodiscard]] virtual const Notary& notary() const = 0;
  [[nodiscard]] virtual Epoch view() const = 0;
  virtual void propose() = 0;                         // there may be more to order
  virtual bool may_forget(Index index) const = 0;     // all up to there
  virtual void forget_log(Index index) = 0;           // it is cut there
  virtual void go_on_from(const Foundation& at) = 0;  // a state was brought
  virtual void state_came() {}                        // it is bare no more
  virtual void broadcast_common(Common message) = 0;  // behind what this step makes durable, to itself, too
  virtual void tell_common(NodeId to, const Common& message) = 0;  // at once

  // replica.cc: what this step changed
  void write(RecordKey key, Bytes value) {
    writes_.emplace_back(PutRecord{std::move(key), std::move(value)});
  }
  void emit(Event event) { events_.push_back(std::move(event)); }
  void halt(std::string reason);
  // Tells the host who leads; none while nobody does.
  void announce(NodeId leader, Epoch epoch);
  [[nodiscard]] NodeId any_other(Rng& rng) const;
  // `turn`: so many views one replica leads, one after the other.
  std::optional<std::string> recover_common(const Recovered& found, std::uint64_t turn);
  template <class T>
  static bool read_record(const std::map<RecordKey, Bytes>& records, const char* key, T& into) {
    const auto record = records.find(key);
    if (record == records.end()) return true;
    auto decoded = codec::decode<T>(record->second);
    if (decoded) into = std::move(*decoded);
    return decoded.has_value();
  }

  // requests.cc: clients
  void ask(Env& env, byzantine_log::Propose& request);
  void ask(Env& env, byzantine_log::ReadBarrier& request);
  void ask(Env& /*env*/, byzantine_log::Reconfigure& request) { refuse(request.id, Refusal::invalid); }
  void ask(Env& /*env*/, byzantine_log::TransferLeadership& request) { refuse(request.id, Refusal::invalid); }
  void answer_reads();
  void hear(Env& env, NodeId from, byzantine::Request& m);
  // Says again what others may not have heard: own ones to all, others' to who should order them.
  void repeat_requests(Instant now, NodeId leader);
  // Whether its client asked for it: by a signature, or on its own link.
  [[nodiscard]] bool genuine(const byzantine::Request& request) const;
  // Checks the signatures of so many requests that came from their clients, the oldest first. Others believe
  // only the signature. So this comes before a request is proposed, passed on, or held against the leader.
  void drop_forged(std::size_t most = SIZE_MAX);
  // It is executed now. False: it was before, or is too late.
  bool admit(const RequestId& id);

  // states.cc
  void ask(Env& env, byzantine_log::SnapshotAvailable& request);
  void ask(Env& env, byzantine_log::SnapshotReceived& request);
  void ask(Env& env, byzantine_log::SnapshotDelivered& request);
  // What was executed behind `before` has `bytes`. True: the host keeps the state behind it; see came_to().
  bool keeps_state(Index before, std::size_t bytes, bool asked);
  void came_to(Foundation foundation) { foundations_.insert_or_assign(foundation.index, foundation); }
  void tell_states(NodeId to, Index known);  // behind the one it knows to be proven
  void tell_founded(NodeId to);              // it needs that: what it lacks in front is gone
  void hear(Env& env, NodeId from, Testimony& m);
  void hear(Env& env, NodeId from, Founded& m);
  void hear(Env& env, NodeId from, const AskState& m);
  void cut();

  // For Notary::claims_of().
  static constexpr std::size_t worth_hashing_twice = 16U << 10U;  // bytes; more cost as much as a check
  void look_at(NodeId from, const byzantine::Request& m) const;
  void look_at(NodeId from, const Testimony& m) const;
  void look_at(NodeId from, const Founded& m) const;

  byzantine_log::Settings settings_;
  bool bare_;          // byzantine_log::Settings::bare
  std::string fault_;  // why this node can not go on; empty while it can
  Origin origin_;

  // What this step changed; it leaves together.
  std::vector<Write> writes_;
  std::vector<Event> events_;

  Index executed_;
  Index logged_;  // the end of the durable log
  Index cut_;     // where it begins
  Clients clients_;
  Founded founded_;  // the latest state that is proven

  // Requests that wait, by their ids and in the order in which they came.
  std::map<RequestId, Waiting> requests_;
  std::map<std::uint64_t, RequestId> arrivals_;
  std::uint64_t last_arrival_ = 0;
  std::pair<NodeId, Epoch> announced_;

 private:
  void refuse(std::uint64_t id, Refusal reason);
  std::uint64_t order(EntryKind kind, bool checkpoint, Bytes payload);
  [[nodiscard]] bool sound(const byzantine::Request& request) const;
  [[nodiscard]] bool is_member(NodeId node) const { return origin_.membership.find(node) != nullptr; }
  void order_reads();
  void forget(const RequestId& id);
  void forget_executed();
  void count_testimonies();
  [[nodiscard]] bool contradicted(Index index, const Digest& own) const;
  void restore(const Founded& founded);

  StateOptions states_;

  // This node as a client.
  std::uint64_t next_number_ = 1;
  std::map<NodeId, std::size_t> waiting_bytes_;
  std::set<std::uint64_t> unchecked_;                                     // arrivals
  std::vector<std::uint64_t> reads_;                                      // to be asked for together
  std::pair<std::uint64_t, std::vector<std::uint64_t>> reads_under_way_;  // number of the request; 0: none

  // States.
  std::uint64_t behind_foundation_ = 0;      // bytes executed since the host last kept its state
  Index host_durable_;                       // its host's state is
  std::map<Index, Foundation> foundations_;  // own ones, in front of the proof
  std::map<NodeId, std::map<Index, Testimony>> testimonies_;
  std::optional<Founded> wanted_;
  NodeId wanted_from_;
  Instant wanted_until_;
  std::set<NodeId> states_under_way_;
  std::uint64_t checkpoint_asked_ = 0;  // number of the request
};

}  // namespace quorate::byzantine
