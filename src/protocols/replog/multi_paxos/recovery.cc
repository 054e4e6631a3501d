// An acceptor that starts again finds what it had promised and accepted, and answers as if it had never
// stopped.
#include <algorithm>

#include "core/codec.h"
#include "replog/multi_paxos/acceptor.h"
#include "replog/multi_paxos/records.h"

namespace quorate::multi_paxos {

std::optional<std::string> Acceptor::recover(Recovered& recovered) {
  const auto& records = recovered.records;
  const auto read = [&](const char* key, auto& into) {
    const auto record = records.find(key);
    if (record == records.end()) return true;
    auto decoded = codec::decode<std::decay_t<decltype(into)>>(record->second);
    if (decoded) into = std::move(*decoded);
    return decoded.has_value();
  };
  Prefix prefix;
  if (!read(promised_key, promised_)) return "the recovered promise can not be decoded";
  if (!read(again_key, again_)) return "the recovered ballots of the votes can not be decoded";
  if (!read(decided_key, prefix)) return "the recovered end of what is decided can not be decoded";

  const Index snapshot = recovered.snapshot ? recovered.snapshot->index : Index();
  base_ = snapshot;
  if (!recovered.log.empty()) {
    const Index first = recovered.log.front().index;
    if (first.none() || first > snapshot.next())
      return "the recovered log begins behind the recovered snapshot";
    base_ = first.prev();
  }
  for (Entry& value : recovered.log) {
    if (value.index != last().next())
      return "the recovered log is not contiguous at index " + to_string(last().next());
    const Epoch epoch = value.epoch;
    log_.push_back({std::move(value), epoch});
  }
  if (last() < snapshot) {
    log_.clear();
    base_ = snapshot;
  }
  for (const Again& again : again_) {
    for (Index slot = std::max(again.first, base_.next()); slot <= std::min(again.last, last()); ++slot)
      own(slot).round = std::max(own(slot).round, again.round);
  }
  for (const auto& [key, value] : records) {
    const auto slot = slot_of(key);
    if (!slot) continue;
    auto vote = codec::decode<Vote>(value);
    if (!vote || vote->value.index != *slot || *slot <= last().next())
      return "the recovered vote in slot " + to_string(*slot) + " makes no sense";
    ahead_bytes_ += cost(vote->value);
    ahead_.emplace(*slot, std::move(*vote));
  }
  decided_ = std::max(snapshot, std::min(prefix.decided, last()));
  noted_ = prefix.decided;
  std::erase_if(again_, [&](const Again& each) { return each.last <= decided_; });  // nobody will ask
  heard_of(std::max(promised_.round, prefix.round));
  // It begins with a state that its host got. That state's members may have led up to its round without it.
  if (recovered.snapshot && highest_round_.none()) heard_of(recovered.snapshot->epoch);
  told_ = held_ = decided_;
  written_ = durable_ = last();
  return std::nullopt;
}

}  // namespace quorate::multi_paxos
