#include "admin/members.h"

#include <algorithm>
#include <utility>

#include <xxhash.h>

#include "api/proto/rpc.pb.h"
#include "core/codec.h"

namespace quorate::admin {
namespace {

std::string why_not_changed(replica::Failure failure, const std::string& hint_for_learners) {
  switch (failure) {
    case replica::Failure::change_pending: return "another change of the members is under way";
    case replica::Failure::not_ready: return "that member lacks too much of the log to vote; try again";
    case replica::Failure::unhealthy:
      return "too few voters would answer after this change; " + hint_for_learners;
    case replica::Failure::unseconded: return "members may lie, so ask more of them for the same change";
    case replica::Failure::invalid: return "the keyspace's protocol can not make this change";
    default: return "No cluster leader answered in time; the change may still take effect";
  }
}

}  // namespace

std::vector<Member> members_of(const server::Premises& premises) {
  if (premises.log != nullptr) return premises.log->status().membership.members;
  std::vector<Member> members;
  for (const auto& [id, info] : premises.node_config.members)
    members.push_back({id, Role::voter, codec::encode(info)});
  if (!premises.node_config.members.contains(premises.node.id()))
    members.push_back(
        {premises.node.id(), Role::voter, codec::encode(NodeInfo{{}, premises.node_config.peer_urls, {}})});
  return members;
}

// A replica that a pool has placed has no address of its own.
std::vector<std::string> peer_urls_of(const server::Premises& premises, const Member& member) {
  const node::Seating* pool = premises.node.seating();
  if (pool != nullptr && premises.log != nullptr && premises.log->seated())
    return pool->nodes()[premises.node.node_of(member.id)];
  const auto info = codec::decode<NodeInfo>(member.context);
  return info ? info->peer_urls : std::vector<std::string>();
}

void describe_member(etcdserverpb::Member& to, const server::Premises& premises, const Member& member) {
  to.set_id(member.id.value);
  to.set_islearner(member.role == Role::learner);
  for (const std::string& url : peer_urls_of(premises, member)) to.add_peerurls(url);
}

Member new_member(const server::Premises& premises, const std::vector<std::string>& peer_urls, Role role) {
  const runtime::Keyspace& log = *premises.log;
  const Membership membership = log.status().membership;
  const auto known = premises.node.known_at(peer_urls, log);
  const std::string& url = peer_urls.front();
  NodeId id = known.empty() ? NodeId() : known.front();
  while (id.none() || membership.find(id) != nullptr || log.once_removed(id))
    id = NodeId(XXH3_64bits_withSeed(url.data(), url.size(), id.value) >> 1U);
  return {id, role, codec::encode(NodeInfo{{}, peer_urls, {}})};
}

void change_members(const server::Premises& premises, std::vector<Member> before, std::vector<Member> after,
                    const std::string& hint_for_learners, Changed done) {
  std::ranges::sort(after, {}, &Member::id);
  if (std::ranges::count(after, Role::voter, &Member::role) == 0)
    return done(std::unexpected("no voter would be left"));
  if (after == before) return done({});
  premises.log->reconfigure(
      std::move(before), std::move(after),
      [hint_for_learners, done = std::move(done)](const replica::Outcome<Bytes>& outcome) {
        outcome ? done({}) : done(std::unexpected(why_not_changed(outcome.error(), hint_for_learners)));
      });
}

}  // namespace quorate::admin
