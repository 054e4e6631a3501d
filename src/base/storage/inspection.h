// Whether rows are all of a state, by what the state says of itself. Reading a damaged disk, sending and
// receiving may each lose some, with nothing else that tells.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "storage/engine.h"

namespace quorate::storage {

class Inspection {
 public:
  Inspection() = default;
  Inspection(const Inspection&) = delete;
  Inspection& operator=(const Inspection&) = delete;
  virtual ~Inspection() = default;
  // Every row: by table, then in key order.
  virtual void row(Table table, std::string_view key, std::string_view value) = 0;
  // Behind the last: what is wrong with them, if anything.
  [[nodiscard]] virtual std::optional<std::string> verdict() = 0;
};

// All rows of `state`.
[[nodiscard]] std::optional<std::string> inspect(const Reader& state, Inspection& inspection);

}  // namespace quorate::storage
