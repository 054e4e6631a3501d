// Follows a log from outside. It believes no server: each checkpoint must have a quorum's signatures, and
// must be consistent with the largest one so far.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "proof/signers.h"

namespace quorate::proof {

struct Unfetched {
  std::string why;
  bool refused = false;  // the server answered that it does not have it; else it may be there later
};
using Fetch = std::function<std::expected<std::string, Unfetched>(const std::string& path)>;  // below /log/

class Auditor {
 public:
  explicit Auditor(Keys trusted) : keys_(std::move(trusted)) {}

  // What it has learnt, for a later run.
  [[nodiscard]] std::string state() const;
  [[nodiscard]] Parsed<void> resume(std::string_view state);

  struct Finding {
    enum class Kind : std::uint8_t { consistent, unreached, wrong, fork };
    Kind kind = Kind::consistent;
    std::string words = {};
    std::string evidence = {};  // of a fork
  };
  // Looks at one server's checkpoint. Tiles may come from any of them.
  [[nodiscard]] Finding look(std::span<const Fetch> servers, std::size_t which);
  [[nodiscard]] const std::optional<Certificate>& largest() const { return largest_; }

 private:
  Keys keys_;
  std::optional<Certificate> largest_;
  std::string note_;  // of that one
};

// Two certified checkpoints of which neither extends the other. The evidence holds the root that the larger
// tree had at the size of the smaller one, and the proof of that.
struct Fork {
  Certificate smaller;
  Certificate larger;
};
inline constexpr std::string_view fork_heading = "quorate fork v1\n";
[[nodiscard]] Parsed<Fork> check_fork(std::string_view evidence, const Keys& trusted);

}  // namespace quorate::proof
