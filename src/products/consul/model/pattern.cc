#include "consul/model/pattern.h"

#include <exception>

#define BOOST_REGEX_MAX_STATE_COUNT 100'000  // about a millisecond
#include <boost/regex.hpp>

namespace quorate::models::consul {

struct Pattern::Compiled {
  boost::regex regex;
};

Pattern::Pattern(std::string_view expression) {
  if (expression.size() > longest) {
    error_ = "a regular expression may have " + std::to_string(longest) + " bytes at most";
    return;
  }
  std::string text(expression);
  for (std::size_t at = 0; (at = text.find("(?P<", at)) != std::string::npos;)
    text.erase(at + 2, 1);  // Go's spelling of a named group
  try {
    // As in Go, ^ and $ are the ends of the text, and a dot is no line break.
    constexpr auto flags = boost::regex::perl | boost::regex::no_mod_m | boost::regex::no_mod_s;
    compiled_ = std::make_shared<const Compiled>(Compiled{boost::regex(text, flags)});
  } catch (const std::exception& wrong) {
    error_ = wrong.what();
  }
}

std::optional<std::vector<std::string>> Pattern::search(std::string_view text) const {
  boost::cmatch found;
  try {
    if (!compiled_ || !boost::regex_search(text.begin(), text.end(), found, compiled_->regex))
      return std::nullopt;
  } catch (const std::exception&) {
    return std::nullopt;
  }
  std::vector<std::string> groups;
  for (const auto& group : found) groups.push_back(group.str());
  return groups;
}

}  // namespace quorate::models::consul
