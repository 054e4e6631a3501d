// Counts the keys of a range: by the census where that knows them, and by reading the others, which it then
// learns.
#pragma once

#include <cstdint>

#include "etcd/model/key_range.h"
#include "etcd/model/read.h"
#include "models/pace.h"

namespace quorate::models::etcd {

// Adds the keys that `range`, which is no point, has at `revision` to `keys`. False if the pace is spent
// first: `range` is then what is left to count. True, with too few keys, once the view's effort is spent.
bool count_keys(const View& view, std::int64_t revision, KeyRange& range, Pace& pace, std::int64_t& keys);

}  // namespace quorate::models::etcd
