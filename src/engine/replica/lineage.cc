#include "replica/lineage.h"

#include <algorithm>

#include "core/codec.h"
#include "replica/bft/adapter.h"
#include "replica/bft/contexts.h"
#include "replica/far/witness_mark.h"

namespace quorate::replica {
namespace {

const Descriptor* among(std::span<const Descriptor> protocols, std::string_view name) {
  const auto found = std::ranges::find(protocols, name, &Descriptor::name);
  return found == protocols.end() ? nullptr : &*found;
}

// A program that gives its protocol no name has but one.
const Descriptor* nameless(std::span<const Descriptor> protocols) { return among(protocols, ""); }

std::string in_quotes(std::string_view name) { return "\"" + std::string(name) + "\""; }

std::string names(std::span<const Descriptor> protocols) {
  std::string all;
  for (const auto& each : protocols) all += (all.empty() ? "" : ", ") + std::string(each.name);
  return all;
}

void blank_void_changes(const GenerationRecord& record, std::vector<Entry>& log) {
  if (!record.changes) return;
  for (Entry& entry : log) {
    if (entry.index > record.begins.index) return;
    if (entry.kind == EntryKind::membership && !std::ranges::binary_search(*record.changes, entry.index))
      entry = {entry.epoch, entry.index, EntryKind::noop, {}};
  }
}

bool has_mark(const std::map<RecordKey, Bytes>& records, std::string_view mark) {
  const auto record = records.find(generation_key);
  if (record == records.end()) return false;
  const auto decoded = codec::decode<GenerationRecord>(record->second);
  return decoded && decoded->generation.protocol.ends_with(mark);
}

}  // namespace

bool recorded_as_forgetful(const std::map<RecordKey, Bytes>& records) {
  return has_mark(records, forgetful_mark);
}

std::expected<Generation, std::string> recorded_generation(const std::map<RecordKey, Bytes>& records,
                                                           std::span<const Descriptor> protocols,
                                                           std::string_view configured) {
  Generation found{0, std::string(configured), {}};
  if (const auto record = records.find(generation_key); record != records.end()) {
    auto decoded = codec::decode<GenerationRecord>(record->second);
    if (!decoded) return std::unexpected("the record of its protocol can not be decoded");
    found = std::move(decoded->generation);
    for (const std::string_view mark : {forgetful_mark, bare_mark, witness_mark}) {
      if (found.protocol.ends_with(mark)) found.protocol.resize(found.protocol.size() - mark.size());
    }
  } else if (const auto author = std::ranges::find_if(
                 protocols, [&](const auto& each) { return each.wrote != nullptr && each.wrote(records); });
             author != protocols.end()) {
    found.protocol = author->name;
  }
  if (found.number == 0 && nameless(protocols) != nullptr) return found;
  if (among(protocols, found.protocol) == nullptr) {
    return std::unexpected("its data is of the protocol " + in_quotes(found.protocol) +
                           ", and this program has only " + names(protocols) +
                           ": run the release that the other members run");
  }
  if (configured.empty() || configured == found.protocol || found.ran(std::string(configured))) return found;
  return std::unexpected("its data is of the protocol " + in_quotes(found.protocol) +
                         ", the configuration says " + in_quotes(configured) +
                         ": say protocol = " + in_quotes(found.protocol) +
                         ", and change it while the cluster runs (quorate keyspace set)");
}

const Descriptor* Lineage::find(std::string_view protocol) const { return among(protocols_, protocol); }

std::unique_ptr<Lineage::Protocol> Lineage::resume(Recovered recovered, Generation recorded) {
  now_ = std::move(recorded);
  const auto* runs = find(now_.protocol);
  if (runs == nullptr && now_.number == 0) runs = nameless(protocols_);
  if (runs == nullptr) return nullptr;
  recall(recovered);
  bare_ = has_mark(recovered.records, bare_mark);
  auto record = recovered.records.extract(generation_key);
  if (record) {
    if (auto decoded = codec::decode<GenerationRecord>(record.mapped())) {
      blank_void_changes(*decoded, recovered.log);
      begins_ = std::move(decoded->begins);
      first_ = std::move(decoded->first);
    }
  } else if (!now_.protocol.empty()) {
    this->record();
  }
  // What leads to this generation may be in the log still, and is no part of its own.
  begins_open_ = !begins_.index.none() && (!recovered.snapshot || recovered.snapshot->index < begins_.index);
  const auto own =
      std::ranges::find_if(recovered.log, [&](const Entry& entry) { return entry.index > begins_.index; });
  if (begins_open_) {
    unapplied_.assign(std::make_move_iterator(recovered.log.begin()), std::make_move_iterator(own));
    recovered.snapshot = begins_;
  }
  recovered.log.erase(recovered.log.begin(), own);
  return make(*runs, settings_, std::move(recovered));
}

std::unique_ptr<Lineage::Protocol> Lineage::make(const Descriptor& runs, replicated_log::Settings settings,
                                                 Recovered recovered) {
  byzantine_ = runs.make_byzantine != nullptr;
  if (receipt_.generation == now_.number) settings.known_epoch = receipt_.known_epoch;
  if (!byzantine_) return runs.make(settings, std::move(recovered));
  if (now_.number == 0)
    drop_contexts((recovered.snapshot ? recovered.snapshot->membership : settings.initial).members);
  const Part part = forgetful_ ? Part::none : bare_ ? Part::bare : Part::whole;
  return adapt(runs.make_byzantine, settings, signing_, std::move(recovered), part);
}

std::unique_ptr<Lineage::Protocol> Lineage::adopt(const Recovered& recovered, Generation next,
                                                  const SnapshotMeta& state) {
  recall(recovered);
  return begin(std::move(next), state, true, {}, NodeId());
}

void Lineage::recall(const Recovered& recovered) {
  forgetful_ = recorded_as_forgetful(recovered.records);
  for (const auto& [key, value] : recovered.records) {
    if (key != generation_key) records_.insert(key);
  }
  last_ = cut_ = recovered.snapshot ? recovered.snapshot->index : Index();
  if (!recovered.log.empty()) last_ = std::max(last_, recovered.log.back().index);
}

std::unique_ptr<Lineage::Protocol> Lineage::begin(Generation next, const SnapshotMeta& state, bool durable,
                                                  std::vector<Entry> rest, NodeId first_leader) {
  bare_ = false;
  return enter(std::move(next), state, durable, std::move(rest), first_leader);
}

std::unique_ptr<Lineage::Protocol> Lineage::begin_bare(Generation next, const Membership& members) {
  const SnapshotMeta first{next.past.back().end, {}, members, {}};
  bare_ = true;
  return enter(std::move(next), first, false, {}, NodeId());
}

// It never ran a protocol of the other kind behind the generation that it knew: see bft/repair.h.
void Lineage::note_present(std::uint64_t generation) {
  present_ = generation;
  if (!forgetful_ || byzantine_ || now_.number < generation) return;
  forgetful_ = false;
  record();
}

std::unique_ptr<Lineage::Protocol> Lineage::enter(Generation next, const SnapshotMeta& state, bool durable,
                                                  std::vector<Entry> rest, NodeId first_leader) {
  const auto* runs = find(next.protocol);
  if (runs == nullptr || runs->begin_with == nullptr) return nullptr;
  // A Byzantine protocol begins where it did at all others, also if the state is further.
  if (runs->make_byzantine && !next.past.empty() && next.past.back().end < state.index) {
    const SnapshotMeta first{next.past.back().end, {}, state.membership, {}};
    return enter(std::move(next), first, durable, std::move(rest), first_leader);
  }
  now_ = std::move(next);
  if (present_ && now_.number > *present_) forgetful_ = false;
  begins_ = state;
  changes_.erase(changes_.upper_bound(state.index), changes_.end());
  begins_open_ = !durable;
  offset_ = ticket_;
  for (const auto& key : std::exchange(records_, {})) add(PutRecord{key, {}});
  // This process may not have seen which changes up to `found_` took effect. No start may replay them.
  if (!durable && found_.index > cut_ && !found_.membership.members.empty()) add(SnapshotTaken{found_});
  std::erase_if(rest, [&](const Entry& entry) { return entry.index <= cut_; });
  if (!rest.empty()) {
    add(TruncateFrom{rest.front().index});
    add(AppendEntries{std::move(rest)});
  }
  if (bare_) add(TruncateFrom{cut_.next()});  // these entries do not lead to its beginning
  add(TruncateFrom{state.index.next()});
  if (durable) add(SnapshotTaken{state});
  // Who comes to it later has what is left of a received state: what else there is to know, the others tell.
  const bool at_its_beginning = !now_.past.empty() && now_.past.back().end == state.index;
  Recovered found{{}, state, {}};
  for (auto& write : at_its_beginning ? runs->begin_with(state) : std::vector<Write>()) {
    auto* put = std::get_if<PutRecord>(&write);
    if (put == nullptr) continue;
    found.records[put->key] = put->value;
    add(std::move(*put));
  }
  record();
  auto settings = settings_;
  settings.initial = state.membership;
  settings.first_leader = first_leader;
  return make(*runs, std::move(settings), std::move(found));
}

void Lineage::add(Write write) {
  note(write);
  due_.push_back(std::move(write));
}

void Lineage::record() {
  GenerationRecord written{now_, begins_, std::vector(changes_.begin(), changes_.end()), first_};
  if (forgetful_ || bare_) written.generation.protocol += forgetful_ ? forgetful_mark : bare_mark;
  add(PutRecord{generation_key, codec::encode(written)});
}

void Lineage::flushed(Index upto) {
  if (!begins_open_ || upto < begins_.index) return;
  begins_open_ = false;
  add(SnapshotTaken{begins_});
  if (std::exchange(bare_, false)) record();
}

// What is due goes with whatever the protocol writes next, as one. Until then a crash takes the node back to
// where it was before, which binds it to nothing that it has not said.
void Lineage::pass(Persist& persist) {
  for (const Write& write : persist.writes) note(write);
  if (!due_.empty()) {
    std::ranges::move(persist.writes, std::back_inserter(due_));
    persist.writes = std::exchange(due_, {});
  }
  persist.ticket = Ticket(persist.ticket.value + offset_);
  ticket_ = persist.ticket.value;
}

void Lineage::note(const Write& write) {
  if (const auto* append = std::get_if<AppendEntries>(&write)) {
    if (!append->entries.empty()) last_ = append->entries.back().index;
  } else if (const auto* put = std::get_if<PutRecord>(&write)) {
    if (put->key == generation_key) return;
    if (put->value.empty()) {
      records_.erase(put->key);
    } else {
      records_.insert(put->key);
    }
  } else if (const auto* cut = std::get_if<TruncateFrom>(&write)) {
    if (cut->index <= last_) last_ = cut->index.prev();
  } else {
    const Index behind = std::get<SnapshotTaken>(write).meta.index;
    last_ = std::max(last_, behind);
    cut_ = std::max(cut_, behind);
    changes_.erase(changes_.begin(), changes_.upper_bound(cut_));
    if (behind >= begins_.index) begins_open_ = false;
  }
}

}  // namespace quorate::replica
