#include "observatory/wiretap.h"

#include <algorithm>

#include <fmt/format.h>

#include "runtime/links.h"

namespace quorate::server {
namespace {

std::string state_of(dashboard::Subject& subject) {
  dashboard::Replica replica;
  subject.describe(replica);
  std::string words;
  for (const auto& [name, value] : replica.facts)
    words += fmt::format("{}{}: {}", words.empty() ? "" : "; ", name, value);
  return words;
}

}  // namespace

using dashboard::Take;

Wiretap::~Wiretap() { node_.wiring().overhear(nullptr); }

const node::Stateful* Wiretap::group_of(const std::string& keyspace) const {
  if (logbook_.subject(keyspace) == nullptr) return nullptr;
  for (const auto& [id, group] : node_.stateful()) {
    if (group->config().name == keyspace) return group;
  }
  return nullptr;
}

bool Wiretap::begin_tape(std::uint64_t id, const std::string& keyspace) {
  const node::Stateful* group = group_of(keyspace);
  if (group == nullptr || running_.size() >= dashboard::most_recordings) return false;
  Running tape{.keyspace = keyspace, .channels = {group->id()}};
  const node::Keyspace* log = group->members();
  const Membership membership = log != nullptr ? log->status().membership : group->config().settings.initial;
  for (const Member& member : membership.members) {
    tape.members[node_.node_of(member.id)] = member.id;
    tape.channels.insert(node::companion_of(KeyspaceId(member.id.value)));  // a seat has its own
  }
  tape.channels.insert(node::companion_of(runtime::keyspace_id(keyspace)));
  tape.reel.add_state(0, state_of(*logbook_.subject(keyspace)));
  tape.reel.rewind();
  if (!running_.emplace(id, std::move(tape)).second) return false;
  node_.wiring().overhear([this](bool sent, NodeId node, KeyspaceId channel, const Bytes& frame) {
    overhear(sent ? Take::Kind::sent : Take::Kind::received, node, channel, frame);
  });
  return true;
}

std::optional<dashboard::Tape> Wiretap::end_tape(std::uint64_t id) {
  auto tape = running_.extract(id);
  if (running_.empty()) node_.wiring().overhear(nullptr);
  return tape ? std::optional(tape.mapped().reel.finish()) : std::nullopt;
}

void Wiretap::overhear(Take::Kind kind, NodeId node, KeyspaceId channel, const Bytes& frame) {
  for (auto& [id, tape] : running_) {
    const auto member = tape.members.find(node);
    if (member == tape.members.end() || !tape.channels.contains(channel)) continue;
    dashboard::Subject* subject = logbook_.subject(tape.keyspace);
    Take* take = subject != nullptr ? tape.reel.add_message(kind, member->second, frame) : nullptr;
    if (take == nullptr) continue;
    take->says = frame.size() > Reel::longest_explained
                     ? fmt::format("Large bytes={}", frame.size())
                     : subject->explain(frame).substr(0, Reel::longest_words);
    // A group may send in the midst of a change. It is at rest when a frame comes.
    if (kind == Take::Kind::received) tape.reel.add_state(0, state_of(*subject));
  }
}

}  // namespace quorate::server
