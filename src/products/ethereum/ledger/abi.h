// Calls of the ledger's own contracts, whose arguments and results are plain words.
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>

#include "ethereum/model/evm/hashes.h"

namespace quorate::ledger {

namespace model = models::ethereum;
using model::Address;
using model::Hash;
using model::Word;

[[nodiscard]] inline std::string arguments(std::initializer_list<Word> words) {
  std::string data;
  for (const Word& word : words) data += Hash::of(word).view();
  return data;
}

[[nodiscard]] inline std::string call_of(std::string_view signature, std::initializer_list<Word> words = {}) {
  return std::string(model::keccak(signature).view().substr(0, 4)) + arguments(words);
}

[[nodiscard]] inline Word result_at(std::string_view output, std::size_t index) {
  return model::word_at(output, 32 * index);
}

}  // namespace quorate::ledger
