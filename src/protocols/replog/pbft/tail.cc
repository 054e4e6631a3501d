#include "replog/pbft/tail.h"

#include <algorithm>
#include <utility>

#include "core/codec.h"
#include "replog/pbft/notary.h"
#include "replog/pbft/records.h"

namespace quorate::pbft {

// As in a view change, the latest view decides each slot. Within one view, a prepared value outweighs one
// that was only proposed, since a primary that lies may have proposed several.
std::vector<Entry> voted_tail(const Recovered& log, std::span<const std::map<RecordKey, Bytes>> votes) {
  struct Candidate {
    std::pair<Epoch, bool> weight;
    Digest value;
  };
  std::map<Index, Candidate> by_slot;
  std::map<Digest, Bytes> values;
  const auto consider = [&by_slot](const Run& run, bool prepared) {
    for (std::size_t i = 0; i < run.values.size(); ++i) {
      Candidate& best = by_slot[run.first + i];
      if (std::pair(run.view, prepared) > best.weight) best = {{run.view, prepared}, run.values[i]};
    }
  };
  for (const auto& records : votes) {
    for (const auto& [key, bytes] : records) {
      if (key.starts_with(prepared_prefix)) {
        if (const auto certificate = codec::decode<Certificate>(bytes)) consider(certificate->run, true);
      }
      if (!key.starts_with(run_prefix)) continue;
      if (const auto voted = codec::decode<RunRecord>(bytes)) {
        consider(voted->run, false);
        for (const Bytes& value : voted->values) values[digest_of(value)] = value;
      }
    }
  }
  Index last = log.snapshot ? log.snapshot->index : Index();
  if (!log.log.empty()) last = std::max(last, log.log.back().index);
  std::vector<Entry> tail;
  // Slots are executed in order, so the tail ends at the first one whose value is not known.
  while (by_slot.contains(++last) && values.contains(by_slot.at(last).value)) {
    const Candidate& chosen = by_slot.at(last);
    tail.push_back({chosen.weight.first, last, EntryKind::payload, values.at(chosen.value)});
  }
  return tail;
}

}  // namespace quorate::pbft
