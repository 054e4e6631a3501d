// Keeps a target cluster equal to a running source, and hands over to it (docs/guide/from-etcd.md).
//
// The mirror keeps no state of its own. If the target holds an earlier revision of the source, that revision
// is where the mirror goes on, and all revisions keep their numbers.
#pragma once

#include <functional>
#include <string>

#include "etcd/mirror/side.h"

namespace quorate::client::mirror {

struct Plan {
  bool overwrite = false;     // a target with other keys is emptied
  bool ignore_users = false;  // users and roles may differ
  Options lease_keeper;       // reach the target from another thread, so they need their own TLS context
  std::function<bool()> cut_over_wanted;
  // `event` is one word for programs; `revision` is the source's.
  std::function<void(const char* event, std::int64_t revision, const std::string& text)> tell;
};

// Follows the source until the cut-over is done. Throws Broken.
void run(Side& source, Side& target, const Plan& plan);
// Only compares. Throws Broken with the differences.
void check(Side& source, Side& target, const Plan& plan);

}  // namespace quorate::client::mirror
