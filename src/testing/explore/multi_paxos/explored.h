// Multi-Paxos as the explorer sees it. Polls change nothing at who is asked, so each is answered at once: a
// ballot may begin whenever an election timer fires. All behind that is the protocol's, message by message.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/alternatives.h"
#include "core/canonical.h"
#include "core/codec.h"
#include "explore/applied.h"
#include "explore/bounds.h"
#include "explore/facts.h"
#include "explore/local.h"
#include "replog/multi_paxos/multi_paxos.h"
#include "replog/multi_paxos/records.h"

namespace quorate::explore {

struct MultiPaxosSubject : LogSubject {
  using Protocol = multi_paxos::MultiPaxos;
  using Message = multi_paxos::Message;
  using Sent = std::vector<Packet<Message>>;
  using In = Input<Message, replicated_log::Request>;
  static constexpr bool symmetric = false;  // ballots name nodes, in messages and records
  static constexpr bool waits_for_disk = true;
  static constexpr Duration timeout = 100ms;
  static constexpr Duration tick = timeout;
  static constexpr TimerId campaign_timer = Protocol::election_timer;

  struct Glance {  // of a node: what tells whether a message from it, or to it, can still have an effect
    std::uint64_t round = 0;  // promised, and its disk agrees
    Index decided;
  };
  using Sender = Glance;
  static Sender as_sender(const Glance& glance) { return glance; }
  struct Note {
    std::uint64_t round = 0;  // of its ballot; 0: it has none
    Index decided;            // that it brings
    bool answer = false;      // to a proposer
  };

  static Protocol make(const Bounds& bounds, NodeId self, const Recovered& disk) {
    replicated_log::Settings settings;
    settings.self = self;
    settings.initial = initial(bounds);
    settings.election_timeout = timeout;
    settings.heartbeat = timeout;
    settings.round_trip = timeout / 4;
    settings.max_inflight = 4;
    if (bounds.single_entries) settings.max_batch_bytes = 1;
    return {settings, multi_paxos::Options{}, disk};
  }
  static std::optional<In> input(Host&, NodeId, NodeId from, const Message& message, Sent&) {
    return Receive<Message>{from, message};
  }
  static std::optional<std::vector<Write>> rejoin(NodeId self, const Recovered& disk) {
    auto writes = multi_paxos::rejoin(self, disk.records, std::nullopt);
    return writes ? std::optional(std::move(*writes)) : std::nullopt;
  }
  // Who is asked for a promise finds that to an earlier leader lapsed: otherwise it is as if it were lost.
  static Duration patience(const Protocol& p, const Message& message, Instant now) {
    const auto* prepare = std::get_if<multi_paxos::Prepare>(&message);
    return prepare != nullptr && p.bound(now, prepare->ballot.node) ? timeout : Duration{};
  }
  static std::vector<Packet<Message>> granted(const Bounds& bounds, NodeId self, const Protocol& p) {
    std::vector<Packet<Message>> packets;
    if (p.phase() != multi_paxos::Phase::polling) return packets;
    const multi_paxos::Ballot asked{p.acceptor().highest_round().next(), self};
    for (std::uint64_t i = 1; i <= bounds.nodes; ++i) {
      if (NodeId(i) != self)
        packets.push_back({NodeId(i), self, multi_paxos::PollReply{asked, true, {}, Index(), Index()}});
    }
    return packets;
  }
  // It heard of a later ballot.
  static std::vector<Packet<Message>> refused(NodeId by, NodeId self, const Protocol& p) {
    const multi_paxos::Ballot asked{p.acceptor().highest_round().next(), self};
    return {{by, self, multi_paxos::PollReply{asked, false, {asked.round, by}, Index(), Index()}}};
  }
  // Heartbeats tell what Accept and Decided tell, too, but for reads and for who the leader's ticks look at.
  static bool lost(const Bounds& bounds, const Message& message) {
    using namespace multi_paxos;
    const bool beats =
        std::holds_alternative<Heartbeat>(message) || std::holds_alternative<HeartbeatReply>(message);
    return std::holds_alternative<Poll>(message) || std::holds_alternative<PollReply>(message) ||
           (beats && bounds.heartbeats == 0 && bounds.reads == 0);
  }
  static bool fires(const Protocol& p, TimerId timer) {
    using multi_paxos::Phase;
    if (timer == Protocol::election_timer) return p.phase() != Phase::leading;
    return timer != Protocol::tick_timer || p.phase() == Phase::leading || p.phase() == Phase::preparing;
  }
  static bool heartbeat(TimerId timer) { return timer != Protocol::election_timer; }
  static std::string timer_name(TimerId timer) {
    return timer == Protocol::election_timer ? "its election timer"
           : timer == Protocol::tick_timer   ? "its tick"
                                             : "its timer for reads";
  }
  static bool within(const Bounds& bounds, const Protocol& p, NodeId self) {
    const multi_paxos::Ballot& promised = p.acceptor().promised();
    if (p.acceptor().highest_round().value > bounds.terms) return false;
    return promised.node != self || bounds.may_campaign(self, promised.round.value);
  }
  static Glance glance(const Protocol& p, const Recovered& disk) {
    Glance glance{0, p.acceptor().decided()};
    const auto record = disk.records.find(multi_paxos::promised_key);
    if (record != disk.records.end())
      glance.round = codec::decode<multi_paxos::Ballot>(record->second)->round.value;
    return glance;
  }
  static Note note(const Message& message) {
    using namespace multi_paxos;
    Note note;
    with_alternative(message, [&](const auto& m) {
      if constexpr (requires { m.ballot; }) note.round = m.ballot.round.value;
    });
    note.answer = std::holds_alternative<Promise>(message) || std::holds_alternative<Accepted>(message) ||
                  std::holds_alternative<HeartbeatReply>(message);
    if (const auto* learned = std::get_if<Learned>(&message)) note.decided = learned->decided;
    return note;
  }
  // An answer is void once its proposer has promised more; so is what a proposer said, once it has done so,
  // too: it would hear that it is pre-empted, and knows. What was decided is learnt once.
  static bool dead(const Flying<Note>& m, const Sender& sender, const Glance& receiver) {
    if (!m.note.decided.none()) return m.note.decided <= receiver.decided && !m.crashes_left;
    return m.note.round != 0 && m.note.round < receiver.round &&
           (m.note.answer || m.note.round < sender.round);
  }
  static void record(Canonical& to, const RecordKey& key, const Bytes& value) {
    to.bytes(key);
    to.bytes(value.view());
  }
  static std::vector<Fact> facts(const Protocol& p, const Host&) {
    std::vector<Fact> facts;
    const multi_paxos::Acceptor& acceptor = p.acceptor();
    const multi_paxos::Ballot& promised = acceptor.promised();
    if (p.phase() == multi_paxos::Phase::leading)
      facts.push_back(
          {"the leader of round " + to_string(promised.round), "", promised.node, promised.round, {}, {}});
    for (Index slot = acceptor.base().next(); slot <= acceptor.decided(); ++slot) {
      const Entry& value = acceptor.at(slot);
      facts.push_back({"the value chosen in slot " + to_string(slot),
                       codec::to_json(value),
                       {},
                       promised.round,
                       slot,
                       value.epoch});
    }
    return facts;
  }
  static std::string shape(const Protocol& p) {
    std::string text;
    const multi_paxos::Acceptor& acceptor = p.acceptor();
    for (Index slot = acceptor.base().next(); slot <= acceptor.last(); ++slot)
      text += codec::to_json(*acceptor.vote(slot));
    return text;
  }
  static std::optional<std::string> take(Host& host, NodeId, const replicated_log::Event& event, Sent&) {
    return host.take(event);
  }
  // Paxos Made Simple §2.2, P2b: what was chosen in earlier rounds is what a leader proposes.
  static std::optional<std::string> contradicts(const Protocol& p, const Fact& fact, std::optional<Instant>) {
    const multi_paxos::Acceptor& acceptor = p.acceptor();
    const bool knows_all = p.phase() == multi_paxos::Phase::leading && p.leader() == acceptor.promised().node;
    if (!knows_all || fact.index <= acceptor.base() || fact.epoch >= acceptor.promised().round)
      return std::nullopt;
    const multi_paxos::Vote* vote = acceptor.vote(fact.index);
    if (vote != nullptr && vote->value.epoch == fact.entry_epoch) return std::nullopt;
    return fact.text() + ", and a later leader does not propose it: " + p.describe();
  }
  // A round has one value in each slot.
  static std::optional<std::string> differ(const Protocol& a, const Protocol& b) {
    const Index last = std::min(a.acceptor().last(), b.acceptor().last());
    for (Index slot = std::max(a.acceptor().base(), b.acceptor().base()).next(); slot <= last; ++slot) {
      const multi_paxos::Vote& one = *a.acceptor().vote(slot);
      const multi_paxos::Vote& other = *b.acceptor().vote(slot);
      if (one.round == other.round && one.value != other.value)
        return "two values were accepted in slot " + to_string(slot) + " in one round: " + a.describe() +
               "; " + b.describe();
    }
    return std::nullopt;
  }
};

}  // namespace quorate::explore
