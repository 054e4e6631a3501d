#include "server/dashboard/recorder.h"

#include <chrono>
#include <utility>

#include <boost/core/demangle.hpp>
#include <fmt/format.h>

#include "core/codec.h"
#include "replica/messages.h"
#include "runtime/clock.h"
#include "sim/theatre/brief.h"

namespace quorate::server {
namespace {

using dashboard::Take;

constexpr std::size_t most_takes = 5000;
constexpr std::size_t most_tape_work = 4U << 20U;  // bytes of messages and entries that are looked at
constexpr std::size_t longest_explained = 64U << 10U;
constexpr std::size_t longest_words = 400;

// In the place of what clients wrote.
std::string size_of_payload(std::string_view bytes) {
  const auto batch = codec::decode<replica::CommandBatch>(Bytes::copy(bytes));
  if (!batch || batch->commands.empty()) return fmt::format("{}B", bytes.size());
  return batch->commands.size() == 1 ? "command" : fmt::format("{}×command", batch->commands.size());
}

}  // namespace

dashboard::WallTime wall_time() { return std::chrono::system_clock::now().time_since_epoch(); }

Recorder::Recorder(node::Keyspace& keyspace, dashboard::Subject::KeysOf keys_of)
    : keyspace_(keyspace),
      keys_of_(keys_of),
      begun_(runtime::now()),
      tape_{.begun = wall_time(), .applied = keyspace.replica().applied().value} {
  leader_changed(keyspace.leader(), keyspace.epoch());
  stepped();
  for (Take& take : tape_.takes) take.at = {};
}

bool Recorder::add(Take take, std::size_t work) {
  work_ += work;
  tape_.full = tape_.full || tape_.takes.size() >= most_takes || work_ > most_tape_work;
  if (tape_.full) return false;
  take.at = runtime::now() - begun_;
  tape_.takes.push_back(std::move(take));
  return true;
}

void Recorder::message(Take::Kind kind, NodeId peer, const Bytes& frame) {
  if (tape_.full) return;
  const std::string_view looked_at = frame.view().substr(0, longest_explained);
  if (add({.kind = kind, .peer = peer, .number = std::hash<std::string_view>()(looked_at)}, looked_at.size()))
    unexplained_.emplace_back(tape_.takes.size() - 1, frame);
}

void Recorder::append(const Entry& entry) {
  Take take{.kind = Take::Kind::appended, .number = entry.index.value, .epoch = entry.epoch.value};
  const bool small = entry.payload.size() <= longest_explained;
  take.says = entry.kind == EntryKind::noop         ? "no-op"
              : entry.kind == EntryKind::membership ? "members"
              : small                               ? size_of_payload(entry.payload.view())
                                                    : "large";
  if (entry.kind == EntryKind::payload && small && keys_of_ != nullptr) {
    const auto batch = codec::decode<replica::CommandBatch>(entry.payload);
    if (batch && batch->commands.size() == 1) {
      const auto keys = keys_of_(batch->commands.front().body);
      if (!keys.empty() && keys.front().size() <= longest_words) take.key = Bytes::copy(keys.front());
    }
  }
  add(std::move(take), small ? entry.payload.size() : 0);
}

void Recorder::persisting(Ticket ticket, const std::vector<Write>& writes) {
  for (const Write& write : writes) {
    if (const auto* cut = std::get_if<TruncateFrom>(&write))
      add({.kind = Take::Kind::truncated, .number = cut->index.value});
    const auto* appended = std::get_if<AppendEntries>(&write);
    for (std::size_t at = 0; appended != nullptr && at < appended->entries.size() && !tape_.full; ++at)
      append(appended->entries[at]);
  }
  add({.kind = Take::Kind::written, .number = ticket.value});
}

void Recorder::persisted(Ticket upto) { add({.kind = Take::Kind::durable, .number = upto.value}); }

void Recorder::leader_changed(NodeId leader, Epoch epoch) {
  add({.kind = Take::Kind::leader, .peer = leader, .epoch = epoch.value});
}

// Of what replicas tell each other beside the protocol, only the name: it may hold rows of the state.
std::string Recorder::words_of(const Bytes& frame) const {
  if (frame.size() > longest_explained) return fmt::format("Large bytes={}", frame.size());
  const auto decoded = codec::decode<replica::Frame>(frame);
  if (!decoded) return "Malformed";
  const auto* inner = std::get_if<replica::ProtocolFrame>(&*decoded);
  if (inner == nullptr) {
    const std::string type =
        std::visit([](const auto& each) { return boost::core::demangle(typeid(each).name()); }, *decoded);
    return type.substr(type.rfind(':') + 1);
  }
  if (inner->generation != keyspace_.generation().number) return "OfAnotherProtocol";
  const std::string words =
      sim::brief(keyspace_.replica().protocol().explain(inner->message), size_of_payload);
  return words.starts_with('{') ? "Unknown" : words.substr(0, longest_words);  // brief() could not read it
}

void Recorder::stepped() {
  for (const auto& [at, frame] : std::exchange(unexplained_, {})) tape_.takes[at].says = words_of(frame);
  if (tape_.full) return;
  std::string state = keyspace_.replica().protocol().describe();
  state.resize(
      std::min({state.find(" ["), state.size(), longest_words}));  // single agreements tell their values
  if (state == state_ && applied_ == keyspace_.replica().applied()) return;
  state_ = state;
  applied_ = keyspace_.replica().applied();
  add({.kind = Take::Kind::state, .number = applied_.value, .says = std::move(state)});
}

dashboard::Tape Recorder::finish() {
  add({.kind = Take::Kind::durable});  // tells how long the tape ran
  return std::move(tape_);
}

}  // namespace quorate::server
