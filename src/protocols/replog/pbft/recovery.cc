// A replica that starts again goes on as if it had never stopped: it says again what it said, and nothing
// that contradicts it.
#include <algorithm>

#include "replog/pbft/pbft.h"

namespace quorate::pbft {

std::optional<std::string> Pbft::recover(Recovered& found) {
  if (auto wrong = recover_common(found, 1)) return wrong;
  const auto& records = found.records;
  notary_.emplace(settings_.self, origin_.membership.voters(), settings_.keys,
                  Notary::Log{settings_.domain, origin_.index, options_.window});

  stable_.index = origin_.index;
  ViewRecord view{origin_.view, false, {}};
  if (!read_record(records, stable_key, stable_)) return "the recovered checkpoint can not be decoded";
  if (!read_record(records, view_key, view)) return "the recovered view can not be decoded";
  const Foundation& foundation = founded_.foundation;
  view_ = view.view;
  changing_ = view.changing;
  began_with_ = view.began_with;
  base_ = foundation.index;
  history_ = foundation.history;

  for (const Entry& entry : found.log) {
    if (entry.index <= base_) continue;
    if (entry.index != logged_.next())
      return "the recovered log is not contiguous at " + to_string(logged_.next());
    logged_ = entry.index;
    const Digest digest = digest_of(entry.payload);
    learn(digest, entry.payload, entry.index);
    decided_[entry.index] = digest;
  }
  for (const auto& [key, value] : records) {
    if (key.starts_with(run_prefix)) {
      auto record = codec::decode<RunRecord>(value);
      if (!record || record->run.values.empty()) return "the recovered run " + key + " can not be decoded";
      const Run& run = record->run;
      records_[key] = run.last();
      for (const Bytes& each : record->values) learn(digest_of(each), each, run.last());
      if (run.view != view_ || changing_ || run.last() <= stable_.index) continue;
      Round& round = rounds_[run.first];
      round.digest = digest_of(run);
      round.run = run;
    } else if (key.starts_with(prepared_prefix)) {
      auto certificate = codec::decode<Certificate>(value);
      if (!certificate || certificate->run.values.empty())
        return "the recovered certificate " + key + " can not be decoded";
      records_[key] = certificate->run.last();
      if (certificate->run.last() > stable_.index)
        keep(std::make_shared<Certificate>(std::move(*certificate)));
    }
  }
  return std::nullopt;
}

void Pbft::resume(Context& c) {
  Index first = origin_.index.next();
  if (!began_with_.empty()) {
    const auto message = codec::decode<Message>(began_with_);
    const auto* view = message ? std::get_if<NewView>(&*message) : nullptr;
    if (view == nullptr) return halt("the recovered beginning of the view can not be decoded");
    const Opening opening = what_follows(*view, options_.interval);
    first = opening.base.index.next();
    for (const Run& run : opening.runs) {
      if (run.last() > stable_.index && !rounds_.contains(run.first)) opening_.push_back(run);
    }
  }
  next_ = std::max(first, stable_.index.next());
  for (const auto& [slot, round] : rounds_) next_ = std::max(next_, round.run->last().next());
  announce();
  mark();
  execute();
  if (changing_) return broadcast(own_change());
  for (auto& [slot, round] : rounds_) {
    broadcast(Prepare{view_, slot, round.digest, notary_->vote(round.digest)});
    const auto certificate = prepared_.find(slot);
    round.prepared = certificate != prepared_.end() && digest_of(certificate->second->run) == round.digest;
    if (round.prepared) broadcast(Commit{view_, slot, round.digest});
  }
  open(c);
}

}  // namespace quorate::pbft
