// Each founder has the first members' addresses from its own configuration, so they may differ from node to
// node. What replicas compare must not differ. There, an empty context stands for "as first configured".
#pragma once

#include <vector>

#include "core/membership.h"

namespace quorate::replica {

inline void drop_contexts(std::vector<Member>& members) {
  for (Member& member : members) member.context = {};
}

inline void fill_contexts(std::vector<Member>& members, const Membership& configured) {
  for (Member& member : members) {
    const Member* first = configured.find(member.id);
    if (member.context.empty() && first != nullptr) member.context = first->context;
  }
}

}  // namespace quorate::replica
