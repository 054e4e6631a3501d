// Where the ledger's rows are (docs/design/formats.md).
#pragma once

#include <optional>
#include <string>

#include "ethereum/model/evm/hashes.h"
#include "storage/engine.h"

namespace quorate::models::ethereum {

namespace table {
inline constexpr storage::Table state{1}, past{2}, code{3}, chain{4}, index{5}, meta{6};
}
inline constexpr std::string_view meta_key = "ethereum";

struct Location {
  std::uint64_t block = 0;
  std::uint64_t index = 0;
  friend auto operator<=>(const Location&, const Location&) = default;
};

inline std::string sortable(std::uint64_t number) { return std::string(Fixed<8>::of(Word(number)).view()); }
inline std::string tagged(char tag, std::string_view rest) { return std::string(1, tag).append(rest); }

inline constexpr char code_tag = 'c';  // in the state of a chain
inline std::string block_key(std::uint64_t number) { return 'b' + sortable(number); }
inline std::string block_key(const Hash& hash) { return tagged('b', hash.view()); }
inline std::string record_key(const Location& at) { return 't' + sortable(at.block) + sortable(at.index); }
inline std::string record_key(const Hash& hash) { return tagged('t', hash.view()); }
inline std::string logs_prefix(const std::optional<Address>& emitter) {
  return emitter ? tagged('l', emitter->view()) : "L";
}

}  // namespace quorate::models::ethereum
