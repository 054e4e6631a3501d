// What a node finds of itself when it starts.
#include <algorithm>

#include "core/codec.h"
#include "replog/zab/zab.h"

namespace quorate::zab {

namespace {

template <class T>
std::optional<T> record(const Recovered& recovered, const char* key, std::string& fault) {
  const auto found = recovered.records.find(key);
  if (found == recovered.records.end()) return std::nullopt;
  auto decoded = codec::decode<T>(found->second);
  if (decoded) return std::move(*decoded);
  fault = "the recovered record " + std::string(key) + " can not be decoded";
  return std::nullopt;
}

}  // namespace

Zab::Zab(const replicated_log::Settings& settings, Recovered recovered, Options options)
    : settings_(settings), options_(options) {
  recover_records(recovered);
  if (fault_.empty()) recover_history(recovered);
  if (!fault_.empty()) return;
  if (accepted_.epoch < history_.last().epoch) accepted_ = {history_.last().epoch, NodeId()};
  if (!accepted_.epoch.none() && !plausible(accepted_.epoch))
    fault_ = "the recovered epoch " + quorate::to_string(accepted_.epoch) + " is none that elections reach";
  commit_ = applied_ = snapshot_index_;
  durable_ = history_.last().index;
}

void Zab::recover_records(const Recovered& recovered) {
  if (const auto found = record<AcceptedEpoch>(recovered, accepted_epoch_key, fault_)) accepted_ = *found;
  if (const auto found = record<CurrentEpoch>(recovered, current_epoch_key, fault_))
    current_epoch_ = found->epoch;
  if (const auto found = record<Lost>(recovered, lost_key, fault_)) lost_ = found->epoch;
  auto initial = record<Membership>(recovered, initial_key, fault_);
  remember_initial_ = !initial && !recovered.snapshot;
  configs_.push_back({Index(), initial ? std::move(*initial) : settings_.initial});
  if (current_epoch_ > accepted_.epoch) fault_ = "the recovered currentEpoch was never accepted";
}

void Zab::recover_history(Recovered& recovered) {
  if (const auto& snapshot = recovered.snapshot) {
    snapshot_index_ = snapshot->index;
    configs_.front() = {snapshot->index, snapshot->membership};
    history_.begin_behind({snapshot->epoch, snapshot->index});
  }
  if (recovered.log.empty()) return;
  auto next = recovered.log.begin();
  if (next->index.none() || next->index > snapshot_index_.next()) {
    fault_ = "the recovered log begins behind the recovered snapshot";
    return;
  }
  if (next->index == Index(1)) {
    history_.begin_behind({});
  } else if (next->index <= snapshot_index_) {  // what is in front of it is not known: it becomes the base
    history_.begin_behind({next->epoch, next->index});
    ++next;
  }
  for (; next != recovered.log.end(); ++next) {
    const Zxid last = history_.last();
    if (next->index != last.index.next() || next->epoch < last.epoch) {
      fault_ = "the recovered log is not contiguous behind index " + quorate::to_string(last.index);
      return;
    }
    if (next->kind == EntryKind::membership && next->index > snapshot_index_) {
      auto membership = codec::decode<Membership>(next->payload);
      if (!membership || !valid(*membership)) {
        fault_ = "the recovered membership at index " + quorate::to_string(next->index) + " is none";
        return;
      }
      configs_.push_back({next->index, std::move(*membership)});
    }
    history_.append(std::move(*next));
  }
  if (!recovered.snapshot) return;
  const Zxid state{recovered.snapshot->epoch, snapshot_index_};
  if (history_.last().index < snapshot_index_) history_.begin_behind(state);
  if (!history_.contains(state)) fault_ = "the recovered log contradicts the recovered snapshot";
}

}  // namespace quorate::zab
