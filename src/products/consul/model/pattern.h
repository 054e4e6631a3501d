// A regular expression in Go's syntax, on UTF-8 text. A match takes time in proportion to the text.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::models::consul {

class Pattern {
 public:
  static constexpr std::size_t longest = 512;

  explicit Pattern(std::string_view expression);
  [[nodiscard]] const std::string& error() const { return error_; }  // empty: it is well formed
  // Returns the first match in `text`, followed by its groups.
  [[nodiscard]] std::optional<std::vector<std::string>> search(std::string_view text) const;

 private:
  struct Compiled;
  std::shared_ptr<const Compiled> compiled_;
  std::string error_;
};

}  // namespace quorate::models::consul
