// The members of a keyspace, and changes of them, for every model's routes.
#pragma once

#include <string>
#include <vector>

#include "admin/hooks.h"
#include "server/service.h"

namespace etcdserverpb {
class Member;
}

namespace quorate::admin {

// Those of its log. A keyspace without a log has the cluster's first members.
[[nodiscard]] std::vector<Member> members_of(const server::Premises& premises);
[[nodiscard]] std::vector<std::string> peer_urls_of(const server::Premises& premises, const Member& member);
// All but its name and the addresses of its clients, which only the member itself knows.
void describe_member(etcdserverpb::Member& to, const server::Premises& premises, const Member& member);

// Every member chooses the same id, as it must where several have to be asked for one change.
[[nodiscard]] Member new_member(const server::Premises& premises, const std::vector<std::string>& peer_urls,
                                Role role);
// Replaces the members `before` by `after`. `hint_for_learners` says how the caller's route adds a learner.
void change_members(const server::Premises& premises, std::vector<Member> before, std::vector<Member> after,
                    const std::string& hint_for_learners, Changed done);

}  // namespace quorate::admin
