#include "observatory/recorder.h"

#include <utility>

#include <fmt/format.h>

#include "core/codec.h"
#include "core/message_name.h"
#include "observatory/brief.h"
#include "replica/messages.h"

namespace quorate::server {
namespace {

using dashboard::Take;

// In the place of what clients wrote.
std::string size_of_payload(std::string_view bytes) {
  const auto batch = codec::decode<replica::CommandBatch>(Bytes::copy(bytes));
  if (!batch || batch->commands.empty()) return fmt::format("{}B", bytes.size());
  return batch->commands.size() == 1 ? "command" : fmt::format("{}×command", batch->commands.size());
}

}  // namespace

Recorder::Recorder(node::Keyspace& keyspace, dashboard::Subject::KeysOf keys_of)
    : keyspace_(keyspace), keys_of_(keys_of), reel_(keyspace.replica().applied().value) {
  leader_changed(keyspace.leader(), keyspace.epoch());
  stepped();
  reel_.rewind();
}

void Recorder::message(Take::Kind kind, NodeId peer, const Bytes& frame) {
  if (Take* take = reel_.add_message(kind, peer, frame)) unexplained_.emplace_back(take, frame);
}

void Recorder::append(const Entry& entry) {
  Take take{.kind = Take::Kind::appended, .number = entry.index.value, .epoch = entry.epoch.value};
  const bool small = entry.payload.size() <= Reel::longest_explained;
  take.says = entry.kind == EntryKind::noop         ? "no-op"
              : entry.kind == EntryKind::membership ? "members"
              : small                               ? size_of_payload(entry.payload.view())
                                                    : "large";
  if (entry.kind == EntryKind::payload && small && keys_of_ != nullptr) {
    const auto batch = codec::decode<replica::CommandBatch>(entry.payload);
    if (batch && batch->commands.size() == 1) {
      const auto keys = keys_of_(batch->commands.front().body);
      if (!keys.empty() && keys.front().size() <= Reel::longest_words) take.key = Bytes::copy(keys.front());
    }
  }
  reel_.add(std::move(take), small ? entry.payload.size() : 0);
}

void Recorder::persisting(Ticket ticket, const std::vector<Write>& writes) {
  for (const Write& write : writes) {
    if (const auto* cut = std::get_if<TruncateFrom>(&write))
      reel_.add({.kind = Take::Kind::truncated, .number = cut->index.value});
    const auto* appended = std::get_if<AppendEntries>(&write);
    for (std::size_t at = 0; appended != nullptr && at < appended->entries.size() && !reel_.full(); ++at)
      append(appended->entries[at]);
  }
  reel_.add({.kind = Take::Kind::written, .number = ticket.value});
}

void Recorder::persisted(Ticket upto) { reel_.add({.kind = Take::Kind::durable, .number = upto.value}); }

void Recorder::leader_changed(NodeId leader, Epoch epoch) {
  reel_.add({.kind = Take::Kind::leader, .peer = leader, .epoch = epoch.value});
}

// Of what replicas tell each other beside the protocol, only the name: it may hold rows of the state.
std::string Recorder::words_of(const Bytes& frame) const {
  if (frame.size() > Reel::longest_explained) return fmt::format("Large bytes={}", frame.size());
  const auto decoded = codec::decode<replica::Frame>(frame);
  if (!decoded) return "Malformed";
  const auto* inner = std::get_if<replica::ProtocolFrame>(&*decoded);
  if (inner == nullptr) return name_in(*decoded);
  if (inner->generation != keyspace_.generation().number) return "OfAnotherProtocol";
  const std::string words =
      sim::brief(keyspace_.replica().protocol().explain(inner->message), size_of_payload);
  return words.starts_with('{') ? "Unknown"
                                : words.substr(0, Reel::longest_words);  // brief() could not read it
}

void Recorder::stepped() {
  for (const auto& [take, frame] : std::exchange(unexplained_, {})) take->says = words_of(frame);
  if (reel_.full()) return;
  std::string state = keyspace_.replica().protocol().describe();
  state.resize(std::min(
      {state.find(" ["), state.size(), Reel::longest_words}));  // single agreements tell their values
  reel_.add_state(keyspace_.replica().applied().value, std::move(state));
}

}  // namespace quorate::server
