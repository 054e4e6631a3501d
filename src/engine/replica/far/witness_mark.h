// Release 0.2 would take the data of a witness for a whole state without keys. So in a witness's log the name
// of the protocol is one that it does not know.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/codec.h"
#include "core/effects.h"
#include "replica/generation.h"

namespace quorate::replica {

inline constexpr std::string_view witness_mark = ", as a witness";  // in front of other marks

inline void mark_as_a_witness(std::vector<Write>& writes) {
  for (Write& write : writes) {
    auto* put = std::get_if<PutRecord>(&write);
    if (put == nullptr || put->key != generation_key) continue;
    auto record = codec::decode<GenerationRecord>(put->value);
    if (!record) continue;
    std::string& name = record->generation.protocol;
    name.insert(std::min(name.find(','), name.size()), witness_mark);
    put->value = codec::encode(*record);
  }
}

}  // namespace quorate::replica
