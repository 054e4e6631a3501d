// ZAB as the explorer sees it. Elections are its own: when a node's election timer fires, all others vote for
// it; with a catch-up it follows another one, whom they elected, and who may not know of that yet. Everything
// behind an election, on which safety rests, is the protocol's, message by message.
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
#include "replog/zab/zab.h"

namespace quorate::explore {

struct ZabSubject : LogSubject {
  using Protocol = zab::Zab;
  using Message = zab::Message;
  using Sent = std::vector<Packet<Message>>;
  using In = Input<Message, replicated_log::Request>;
  static constexpr bool symmetric = true;  // ids are compared in elections alone
  static constexpr bool waits_for_disk = true;
  static constexpr Duration timeout = 100ms;
  static constexpr Duration tick = timeout;
  static constexpr TimerId campaign_timer = Protocol::election_timer;

  struct Glance {             // of a node: what tells whether a message to it can still have an effect
    std::uint64_t epoch = 0;  // accepted, and its disk agrees
  };
  using Sender = std::uint64_t;
  static Sender as_sender(const Glance& glance) { return glance.epoch; }
  struct Note {
    std::uint64_t epoch = 0;
  };

  static Protocol make(const Bounds& bounds, NodeId self, const Recovered& disk) {
    replicated_log::Settings settings;
    settings.self = self;
    settings.initial = initial(bounds);
    settings.election_timeout = timeout;
    settings.heartbeat = timeout;
    settings.max_inflight = 4;
    if (bounds.single_entries) settings.max_batch_bytes = 1;
    return Protocol(settings, disk);
  }
  static std::optional<In> input(Host&, NodeId, NodeId from, const Message& message, Sent&) {
    return Receive<Message>{from, message};
  }
  static std::optional<std::vector<Write>> rejoin(NodeId self, const Recovered& disk) {
    auto writes = zab::rejoin(self, disk.records, std::nullopt);
    return writes ? std::optional(std::move(*writes)) : std::nullopt;
  }
  // Who is asked for a promise finds that to an earlier leader lapsed: otherwise it is as if it were lost.
  static Duration patience(const Protocol& p, const Message& message, Instant now) {
    return std::holds_alternative<zab::LeaderInfo>(message) && p.bound(now) ? timeout : Duration{};
  }
  static zab::Notification says(NodeId leader, zab::ServerState state, bool stands) {
    constexpr zab::Zxid far{Epoch(1U << 20U), Index(1U << 20U)};
    return {state, leader, far.epoch, far, stands, true, {}};
  }
  static std::vector<Packet<Message>> granted(const Bounds& bounds, NodeId self, const Protocol& p) {
    std::vector<Packet<Message>> packets;
    if (p.state() != zab::ServerState::looking) return packets;
    for (std::uint64_t i = 1; i <= bounds.nodes; ++i) {
      if (NodeId(i) != self)
        packets.push_back({NodeId(i), self, says(self, zab::ServerState::looking, false)});
    }
    return packets;
  }
  // Its vote is for `by`, which leads now.
  static std::vector<Packet<Message>> refused(NodeId by, NodeId self, const Protocol& p) {
    std::vector<Packet<Message>> packets;
    for (const NodeId id : p.membership().voters()) {
      if (id != self && id != by) packets.push_back({id, self, says(by, zab::ServerState::looking, false)});
    }
    packets.push_back({by, self, says(by, zab::ServerState::looking, true)});
    packets.push_back({by, self, says(by, zab::ServerState::leading, false)});
    return packets;
  }
  static bool lost(const Bounds&, const Message& message) {
    return std::holds_alternative<zab::Notification>(message);
  }
  static bool fires(const Protocol& p, TimerId timer) {
    if (timer == Protocol::election_timer) return p.state() != zab::ServerState::leading;
    return timer != Protocol::tick_timer || p.state() == zab::ServerState::leading;
  }
  static bool heartbeat(TimerId timer) { return timer != Protocol::election_timer; }
  static std::string timer_name(TimerId timer) {
    return timer == Protocol::election_timer ? "its election timer"
           : timer == Protocol::tick_timer   ? "its tick"
                                             : "its timer for reads";
  }
  static bool within(const Bounds& bounds, const Protocol& p, NodeId self) {
    const auto& accepted = p.accepted_epoch();
    if (accepted.epoch.value > bounds.terms) return false;
    return p.state() != zab::ServerState::leading || accepted.leader != self ||
           bounds.may_campaign(self, accepted.epoch.value);
  }
  static Glance glance(const Protocol&, const Recovered& disk) {
    const auto record = disk.records.find(zab::accepted_epoch_key);
    if (record == disk.records.end()) return {};
    return {codec::decode<zab::AcceptedEpoch>(record->second)->epoch.value};
  }
  static Note note(const Message& message) {
    Note note;
    with_alternative(message, [&](const auto& m) {
      if constexpr (requires { m.epoch; }) note.epoch = m.epoch.value;
    });
    return note;
  }
  // Of an earlier epoch than its receiver has accepted, durably, it is void; but for what a leader says that
  // asks for a promise, which is answered.
  static bool dead(const Flying<Note>& m, Sender, const Glance& receiver) {
    return m.note.epoch != 0 && m.note.epoch < receiver.epoch;
  }
  static void record(Canonical& to, const RecordKey& key, const Bytes& value) {
    to.bytes(key);
    if (key != zab::accepted_epoch_key) return to.bytes(value.view());
    const auto accepted = codec::decode<zab::AcceptedEpoch>(value);
    to.add(accepted->epoch);
    to.node(accepted->leader);
    to.number(accepted->abstains ? 1 : 0);
  }
  static bool leads(const Protocol& p) {
    return p.state() == zab::ServerState::leading && p.phase() != zab::Phase::discovery;
  }
  static std::vector<Fact> facts(const Protocol& p, const Host&) {
    std::vector<Fact> facts;
    const Epoch epoch = p.accepted_epoch().epoch;
    if (leads(p))
      facts.push_back(
          {"the leader of epoch " + to_string(epoch), "", p.accepted_epoch().leader, epoch, {}, {}});
    for (Index i = p.history().base().index.next(); i <= p.commit(); ++i) {
      const Entry& entry = p.history().at(i);
      facts.push_back(
          {"the committed entry " + to_string(i), codec::to_json(entry), {}, epoch, i, entry.epoch});
    }
    return facts;
  }
  static std::string shape(const Protocol& p) {
    std::string text;
    for (Index i = p.history().base().index.next(); i <= p.history().last().index; ++i)
      text += codec::to_json(p.history().at(i));
    return text;
  }
  static std::optional<std::string> take(Host& host, NodeId, const replicated_log::Event& event, Sent&) {
    return host.take(event);
  }
  // What was committed in earlier epochs is in the history with which a leader begins.
  static std::optional<std::string> contradicts(const Protocol& p, const Fact& fact, std::optional<Instant>) {
    if (!leads(p) || fact.index.none() || fact.epoch >= p.accepted_epoch().epoch) return std::nullopt;
    if (p.history().contains({fact.entry_epoch, fact.index})) return std::nullopt;
    return fact.text() + ", and a later leader lacks it: " + p.describe();
  }
  // Histories that hold the same zxid are the same up to it.
  static std::optional<std::string> differ(const Protocol& a, const Protocol& b) {
    bool matched = false;
    for (Index i = std::min(a.history().last().index, b.history().last().index); !i.none(); i = i.prev()) {
      const Entry& one = a.history().at(i);
      const Entry& other = b.history().at(i);
      matched = matched || one.epoch == other.epoch;
      if (matched && one != other)
        return "histories differ at index " + to_string(i) + ": " + a.describe() + "; " + b.describe();
    }
    return std::nullopt;
  }
};

}  // namespace quorate::explore
