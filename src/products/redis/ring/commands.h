// Redis's commands on values that merge. The model's own handler runs on a scratch copy of the keys, so both
// sides of CAP give the same replies. The command's line in the table tells what that means for the cells.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "redis/model/batch.h"
#include "redis/model/table.h"
#include "redis/ring/parts.h"

namespace quorate::eventual {

// It refers to the words of its request.
struct Command {
  const models::redis::Request* request = nullptr;
  const models::redis::Spec* spec = nullptr;  // null: it is malformed, or needs a log
  std::vector<std::string_view> words{};
  std::vector<std::string_view> keys{};  // each once
  bool best_effort = false;              // it needs a log, and is run without one

  [[nodiscard]] bool has(unsigned flag) const { return spec != nullptr && spec->has(flag); }
};
[[nodiscard]] Command parse(const models::redis::Request& request, bool best_effort = false);
void add_parts(const Command& command, std::optional<Parts>& to);  // that it needs of its keys; none: all

// A key, as far as a coordinator has learnt it.
struct Seen {
  Value value{};
  std::uint64_t trusted_above = 0;  // see Edit::add
  bool changed = false;
  bool counted = false;  // a run has a new total
  bool partial = false;  // the value is an excerpt
  bool lacks = false;    // a command needed all of it, so the change and the replies are void
};

// `keys` are those of the command, in their order. `batch` tells the time, and has a quota if this node is
// full. Gives the reply.
[[nodiscard]] std::string execute(const Command& command, const models::redis::Batch& batch,
                                  std::span<Seen* const> keys, Author& author);

// What a command with flag::walks asks for.
struct Walk {
  std::uint64_t cursor = 0;
  std::size_t count = SIZE_MAX;
  std::string_view pattern = "*";
  std::optional<std::string_view> type{};
};
[[nodiscard]] std::expected<Walk, std::string> walk_of(const Command& command);  // else the reply

}  // namespace quorate::eventual
