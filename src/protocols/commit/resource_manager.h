// What every atomic commit protocol keeps at the nodes that have a part in transactions: which parts were
// promised, durable before the vote leaves, and what became of them.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <boost/describe.hpp>

#include "commit/admission.h"
#include "core/atomic_commit.h"

namespace quorate::commit {

using atomic_commit::TransactionId;

// A part that was promised, as the disk has it.
struct Promised {
  TransactionId id;
  std::vector<NodeId> nodes;  // that have a part
  Bytes work;
  Bytes undo;
};
BOOST_DESCRIBE_STRUCT(Promised, (), (id, nodes, work, undo))

class ResourceManager {
 public:
  enum class Phase : std::uint8_t {
    asked,     // to vote
    promised,  // voted yes, durably: nothing but the outcome ends this
    told,      // of the outcome
  };
  struct Part {
    Promised promised;
    Phase phase = Phase::asked;
    std::optional<bool> committed;  // decided; may come before the vote
    Ticket durable;                 // of the promise
    Instant since;                  // the last sign of a coordinator
  };

  explicit ResourceManager(const Recovered& recovered);

  [[nodiscard]] std::map<TransactionId, Part>& parts() { return parts_; }
  [[nodiscard]] Part* find(const TransactionId& id);
  [[nodiscard]] std::string describe() const;  // for traces
  [[nodiscard]] std::optional<std::string> check_invariants() const;
  // It committed here, or its coordinator is done with it: nothing new may begin under this id.
  [[nodiscard]] bool over(const TransactionId& id) const;
  [[nodiscard]] bool committed(const TransactionId& id) const { return committed_.contains(id); }
  // Behind it, that this one committed here is durable: the promise is gone then, and nobody may be asked
  // again.
  [[nodiscard]] Ticket confirmed(const TransactionId& id) const {
    const auto at = committed_.find(id);
    return at == committed_.end() ? Ticket() : at->second;
  }
  // All that its coordinator's life numbered so is over everywhere.
  [[nodiscard]] bool is_settled(const TransactionId& id) const { return id.number < settled_upto(id); }
  [[nodiscard]] std::uint64_t settled_upto(const TransactionId& id) const {
    const auto at = settled_.find({id.coordinator, id.life});
    return at == settled_.end() ? 0 : at->second;
  }
  // It voted no, or will: a node votes once.
  [[nodiscard]] bool refused(const TransactionId& id) const { return refused_.contains(id); }

  template <class Out>
  void start(Env& env, Out& out) {
    for (auto& [id, part] : parts_) {
      part.since = env.now;
      out.emit(atomic_commit::InDoubt{id, part.promised.work, part.promised.undo});
    }
  }

  template <class Out>
  void ask(Env& env, const TransactionId& id, std::vector<NodeId> nodes, const Bytes& work, Out& out) {
    if (parts_.size() >= most_open) return;  // as if the question was lost
    parts_[id] = {
        .promised = {id, std::move(nodes), work, {}}, .committed = {}, .durable = {}, .since = env.now};
    out.emit(atomic_commit::AskVote{id, work});
  }

  // The part, if it is promised now: its vote waits for Part::durable.
  template <class Out>
  Part* vote(const atomic_commit::Vote& vote, Out& out) {
    Part* part = find(vote.id);
    if (part == nullptr || part->phase != Phase::asked) return nullptr;
    part->promised.undo = vote.undo;
    if (!vote.yes) {
      refused_.insert(vote.id);
      parts_.erase(vote.id);
      return nullptr;
    }
    part->phase = Phase::promised;
    std::vector<Write> writes = std::exchange(lazy_, {});
    writes.push_back(PutRecord{key(vote.id), codec::encode(part->promised)});
    part->durable = out.persist(std::move(writes));
    if (part->committed) tell(*part, out);  // an abort overtook the vote
    return part;
  }

  template <class Out>
  void decide(const TransactionId& id, bool committed, Out& out) {
    Part* part = find(id);
    if (part == nullptr || part->committed) return;
    part->committed = committed;
    if (part->phase == Phase::promised) tell(*part, out);
  }

  // What waits for the next write; for a protocol that writes before the resource manager does.
  [[nodiscard]] std::vector<Write> take_lazy() { return std::exchange(lazy_, {}); }

  // Whoever asks for a vote is refused from now on: that holds behind the ticket.
  template <class Out>
  Ticket refuse(const TransactionId& id, Out& out) {
    refused_.insert(id);
    return out.persist({PutRecord{refused_key(id), codec::encode(id)}});
  }

  // The ticket behind which the transaction is forgotten here, but for that it committed.
  template <class Out>
  std::optional<std::pair<Ticket, bool>> done(const TransactionId& id, Out& out) {
    Part* part = find(id);
    if (part == nullptr || part->phase != Phase::told) return std::nullopt;
    const bool committed = *part->committed;
    std::vector<Write> writes{PutRecord{key(id), {}}};
    if (committed) writes.push_back(PutRecord{committed_key(id), codec::encode(id)});
    const Ticket ticket = out.persist(std::move(writes));
    if (committed) committed_[id] = ticket;
    if (!committed) refused_.insert(id);  // a late copy of the question is answered so
    parts_.erase(id);
    return std::pair(ticket, committed);
  }

  // All transactions of that life of the coordinator below this number are over everywhere. That is written
  // with the next promise: forgetting is in no hurry.
  void settled(const TransactionId& upto) {
    const auto life = std::pair(upto.coordinator, upto.life);
    if (upto.number <= settled_[life]) return;
    settled_[life] = upto.number;
    lazy_.push_back(PutRecord{settled_key(upto), codec::encode(upto)});
    const auto first = committed_.lower_bound({upto.coordinator, upto.life, 0});
    auto last = first;
    for (; last != committed_.end() && last->first < upto; ++last)
      lazy_.push_back(PutRecord{committed_key(last->first), {}});
    committed_.erase(first, last);
    const auto refused = refused_.lower_bound({upto.coordinator, upto.life, 0});
    const auto open = refused_.lower_bound(upto);
    for (auto at = refused; at != open; ++at) lazy_.push_back(PutRecord{refused_key(*at), {}});
    refused_.erase(refused, open);
  }

 private:
  static RecordKey key(const TransactionId& id) { return "promised/" + to_string(id); }
  static RecordKey committed_key(const TransactionId& id) { return "committed/" + to_string(id); }
  static RecordKey refused_key(const TransactionId& id) { return "refused/" + to_string(id); }
  static RecordKey settled_key(const TransactionId& id) {
    return "settled/" + to_string(id.coordinator) + "." + std::to_string(id.life);
  }
  template <class Out>
  static void tell(Part& part, Out& out) {
    part.phase = Phase::told;
    out.emit(atomic_commit::Outcome{part.promised.id, *part.committed,
                                    *part.committed ? part.promised.work : part.promised.undo},
             part.durable);
  }

  std::map<TransactionId, Part> parts_;
  std::map<TransactionId, Ticket> committed_;  // and when that is durable
  std::set<TransactionId> refused_;
  std::vector<Write> lazy_;
  std::map<std::pair<NodeId, std::uint64_t>, std::uint64_t> settled_;
};

// The coordinator's transactions: numbers that are never used again.
class Numbers {
 public:
  explicit Numbers(const Recovered& recovered, NodeId self);

  template <class Out>
  void start(Out& out) {
    durable_ = out.persist({PutRecord{"lives", codec::encode(next_.life)}});
  }
  [[nodiscard]] TransactionId take() {
    const TransactionId id = next_;
    ++next_.number;
    return id;
  }
  [[nodiscard]] const TransactionId& next() const { return next_; }
  [[nodiscard]] Ticket durable() const { return durable_; }  // no id may be told before

 private:
  TransactionId next_;
  Ticket durable_;
};

}  // namespace quorate::commit
