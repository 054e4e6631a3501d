#include "consul/model/pattern.h"

#include <re2/re2.h>

namespace quorate::models::consul {

struct Pattern::Compiled : RE2 {
  using RE2::RE2;
};

Pattern::Pattern(std::string_view expression) {
  if (expression.size() > longest) {
    error_ = "a regular expression may have " + std::to_string(longest) + " bytes at most";
    return;
  }
  // Go also takes (?<name>...) for a named group, and Debian's RE2 only (?P<name>...).
  std::string text;
  for (std::size_t at = 0; at < expression.size(); ++at) {
    text += expression[at];
    if (expression[at] == '\\' && at + 1 < expression.size()) {
      text += expression[++at];
    } else if (expression.substr(at).starts_with("(?<")) {
      text += "?P";
      ++at;
    }
  }
  RE2::Options options;
  options.set_log_errors(false);
  options.set_max_mem(1 << 20);
  compiled_ = std::make_shared<const Compiled>(text, options);
  if (!compiled_->ok()) error_ = compiled_->error();
}

std::optional<std::vector<std::string>> Pattern::search(std::string_view text) const {
  if (!error_.empty()) return std::nullopt;
  const int count = 1 + compiled_->NumberOfCapturingGroups();
  std::vector<re2::StringPiece> found(static_cast<std::size_t>(count));
  if (!compiled_->Match({text.data(), text.size()}, 0, text.size(), RE2::UNANCHORED, found.data(), count))
    return std::nullopt;
  std::vector<std::string> groups;
  groups.reserve(found.size());
  for (const auto& group : found) groups.emplace_back(group.begin(), group.end());
  return groups;
}

}  // namespace quorate::models::consul
