// What a host of a replicated log makes of its events: the state that committed entries lead to, in their
// order.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/canonical.h"
#include "core/codec.h"
#include "core/replicated_log.h"
#include "explore/bounds.h"

namespace quorate::explore {

struct Applied {  // the state that committed entries lead to, in their order
  SnapshotMeta live;

  void canonical(Canonical& to) const { to.encoded(live); }

  // Tells what is wrong with an event.
  std::optional<std::string> take(const replicated_log::Event& event) {
    if (const auto* halt = std::get_if<replicated_log::Halt>(&event)) return "it halted: " + halt->reason;
    if (const auto* ready = std::get_if<replicated_log::ReadReady>(&event)) return check(*ready);
    const auto* committed = std::get_if<replicated_log::Committed>(&event);
    if (committed == nullptr) return std::nullopt;
    for (const Entry& entry : committed->entries) {
      if (entry.index <= live.index) continue;
      if (entry.index != live.index.next())
        return "entry " + to_string(entry.index) + " is applied behind a gap";
      live.index = entry.index;
      live.epoch = entry.epoch;
      if (entry.kind == EntryKind::membership) live.membership = *codec::decode<Membership>(entry.payload);
    }
    return std::nullopt;
  }

 private:
  static std::optional<std::string> check(const replicated_log::ReadReady& ready) {
    for (const auto id : ready.ids) {
      if (ready.index.value < id - 1)
        return "a read is served at index " + to_string(ready.index) + ", and " + std::to_string(id - 1) +
               " was committed before it was asked";
    }
    return std::nullopt;
  }
};

struct LogSubject {
  using Host = Applied;

  static Membership initial(const Bounds& bounds) {
    Membership initial;
    for (std::uint64_t i = 1; i <= bounds.nodes; ++i) {
      if (bounds.voters.empty() || std::ranges::count(bounds.voters, i) != 0)
        initial.members.push_back({NodeId(i), Role::voter, {}});
    }
    return initial;
  }
  static Host host(const Bounds& bounds, NodeId, const Recovered&) { return {{{}, {}, initial(bounds), {}}}; }
  static std::uint64_t hasty_seed(std::uint64_t number) { return number + 1; }
  static replicated_log::Request propose(std::uint32_t command) {
    return replicated_log::Propose{command + 1, {Bytes::adopt("v" + std::to_string(command))}};
  }
  // The name of a read says what it must see.
  static replicated_log::Request read(const Bounds&, std::uint32_t index) {
    return replicated_log::ReadBarrier{index + 1, replicated_log::ReadMode::quorum};
  }
  static replicated_log::Request transfer(NodeId to) { return replicated_log::TransferLeadership{2, to}; }
  static replicated_log::Request checkpoint(const Host& host) {
    return replicated_log::SnapshotAvailable{host.live};
  }
  static replicated_log::Request change(const Bounds& bounds) {
    std::vector<Member> members;
    for (const auto id : bounds.change) members.push_back({NodeId(id), Role::voter, {}});
    return replicated_log::Reconfigure{1, members};
  }
};

}  // namespace quorate::explore
