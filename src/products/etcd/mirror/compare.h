// Finds what differs between two clusters.
#pragma once

#include <string>

#include "etcd/mirror/side.h"

namespace quorate::client::mirror {

struct Differences {
  std::size_t count = 0;
  std::string first;  // an indented line for each of the first few
  void add(const std::string& what);
  [[nodiscard]] std::string text() const;
};

struct Moment {
  Side& side;
  std::int64_t revision;
};

// Compares keys, values and leases of keys. With `numbers`, it compares their revisions and versions too.
void compare_keys(Moment a, Moment b, bool numbers, Differences& found);
// Compares users, roles, permissions, and whether they are in force. The API does not show passwords.
void compare_users(Side& a, Side& b, Differences& found);

}  // namespace quorate::client::mirror
