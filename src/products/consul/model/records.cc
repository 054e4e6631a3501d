#include "consul/model/records.h"

#include <algorithm>

namespace quorate::models::consul {
namespace {

char lower_letter(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; }

}  // namespace

std::string lower(std::string_view name) {
  std::string out(name);
  for (char& c : out) c = lower_letter(c);
  return out;
}

bool same_name(std::string_view a, std::string_view b) {
  return std::ranges::equal(a, b, {}, lower_letter, lower_letter);
}

bool Service::has_tag(std::string_view tag) const {
  return std::ranges::any_of(tags, [tag](const std::string& own) { return same_name(own, tag); });
}

const char* to_string(Status status) {
  if (status == Status::passing) return "passing";
  return status == Status::warning ? "warning" : "critical";
}

std::optional<Status> status_named(std::string_view name) {
  for (const Status status : {Status::passing, Status::warning, Status::critical}) {
    if (name == to_string(status)) return status;
  }
  return std::nullopt;
}

bool holds(const Meta& meta, const Meta& wanted) { return std::ranges::includes(meta, wanted); }

}  // namespace quorate::models::consul
