#include "replog/pbft/new_view.h"

#include <algorithm>
#include <map>

#include "core/codec.h"
#include "replog/pbft/notary.h"

namespace quorate::pbft {

Bytes null_value(Epoch view) {
  return codec::encode(Value{view, Request{{}, EntryKind::noop, false, {}, {}}});
}

Opening what_follows(const NewView& view, std::uint64_t interval) {
  Opening opening;
  for (const ViewChange& change : view.changes) {
    if (change.stable.index >= opening.base.index) opening.base = change.stable;
  }
  struct Prepared {
    Epoch view;
    Digest value;
  };
  std::map<Index, Prepared> latest;
  for (const ViewChange& change : view.changes) {
    for (const auto& [run, votes] : change.prepared) {
      for (std::size_t i = 0; i < run.values.size(); ++i) {
        const Index slot = run.first + i;
        if (slot <= opening.base.index) continue;
        Prepared& known = latest[slot];
        if (run.view > known.view) known = {run.view, run.values[i]};
      }
    }
  }
  if (latest.empty()) return opening;
  const Digest null = digest_of(null_value(view.view));
  for (Index slot = opening.base.index.next(); slot <= latest.rbegin()->first; ++slot) {
    if (opening.runs.empty() || slot > block_end(opening.runs.back().first, interval))
      opening.runs.push_back({view.view, slot, {}});
    const auto known = latest.find(slot);
    opening.runs.back().values.push_back(known == latest.end() ? null : known->second.value);
  }
  return opening;
}

}  // namespace quorate::pbft
