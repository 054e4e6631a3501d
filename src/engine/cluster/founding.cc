#include "cluster/founding.h"

#include <algorithm>
#include <utility>

#include "core/codec.h"
#include "core/id_text.h"

namespace quorate::cluster {
namespace {

constexpr Duration time_to_found = 4s;
constexpr Duration between_proposals = 200ms;

}  // namespace

Delta charter_of(ClusterId cluster, const Membership& members, const replicated_log::Settings& timing) {
  Delta charter{.head = {.version = charter_version,
                         .heartbeat = timing.heartbeat,
                         .election_timeout = timing.election_timeout,
                         .last_serial = directory_serial}};
  // No keyspace can have this name.
  KeyspaceRow directory{
      .serial = directory_serial, .spec = {.name = "(directory)"}, .version = charter_version};
  std::string all = to_string(cluster);
  for (const Member& member : members.members) {
    const auto number = static_cast<std::uint32_t>(charter.nodes.size() + 1);
    const NodeInfo info = codec::decode<NodeInfo>(member.context).value_or(NodeInfo());
    charter.nodes.push_back(
        {member.id, number, {.peer_urls = info.peer_urls}, Duty::active, charter_version});
    all += (member.role == Role::voter ? " " : " -") + to_string(member.id);
    if (member.role != Role::voter) continue;
    directory.founders.push_back(Atlas::seat_id(++charter.head.last_seat, number));
    directory.seats.push_back({directory.founders.back(), Stage::voting});
  }
  directory.spec.replicas = static_cast<std::uint32_t>(directory.seats.size());
  charter.keyspaces.push_back(std::move(directory));
  charter.head.pool = node::keyspace_id(all).value >> 32U | 1U;  // short, because every frame has it
  return charter;
}

bool Founding::is_fellow(NodeId node) const {
  return std::ranges::any_of(site_->node.roster().memberships(),
                             [node](const auto& each) { return each.second.find(node) != nullptr; });
}

// One node of the directory could make the others erase their replicas.
std::string Founding::objection() const {
  for (const node::Keyspace* keyspace : site_->node.keyspaces()) {
    if (keyspace->byzantine()) {
      return "a pool trusts its nodes, and keyspace '" + keyspace->name() + "' runs " +
             keyspace->protocol_name() + ", which does not";
    }
  }
  return {};
}

// Members that change meanwhile would give another charter. A node agrees to one at a time.
std::string Founding::promise(std::uint64_t pool) {
  if (std::string its = objection(); !its.empty()) return its;
  if (pool != promised_ && site_->now() < promised_until_)
    return "the members are changing: try again in a minute";
  promised_ = pool;
  promised_until_ = site_->now() + 10 * time_to_found;
  return {};
}

void Founding::ask(Done done) {
  waiting_.push_back(std::move(done));
  if (waiting_.size() > 1) return;
  const auto& files = site_->config.files;
  node::Keyspace* first = files.empty() ? nullptr : site_->node.keyspace(files.front().spec.name);
  if (first == nullptr)
    return finish(std::unexpected(Refusal{false, "this node has not heard of its pool yet"}));
  deadline_ = site_->now() + time_to_found;
  site_->set_timer(Timer::founding, between_proposals);
  first->read(replicated_log::ReadMode::quorum, [this, first](const replica::Outcome<Index>& fresh) {
    if (fresh && !waiting_.empty() && !charter_) propose(*first);
  });
}

// This runs within the keyspace, so the timer goes on from here.
void Founding::propose(node::Keyspace& first) {
  const auto status = first.status();
  const bool stable = !status.membership.joint() && status.membership_index <= status.applied;
  if (!stable || status.membership.find(site_->self()) == nullptr) return;
  charter_ = charter_of(site_->node.cluster(), status.membership, first.settings());
  charter_->head.adapts = first.replica().far().adapts;
  for (const Member& member : status.membership.members) silent_.insert(member.id);
  site_->set_timer(Timer::founding, {});
}

void Founding::timer() {
  if (waiting_.empty()) return;
  if (site_->now() >= deadline_) {
    const std::string words = silent_.empty()
                                  ? "the first keyspace has no leader, or its members are changing"
                                  : "node " + to_hex(*silent_.begin()) +
                                        " does not answer. The first use of a pool "
                                        "needs every member up, and at release 0.3 or later";
    return finish(std::unexpected(Refusal{true, words}));
  }
  site_->set_timer(Timer::founding, between_proposals);
  if (!charter_) return;
  const std::uint64_t pool = charter_->head.pool;
  for (const NodeId node : silent_) site_->send(node, Propose{pool});
  if (silent_.contains(site_->self())) on(site_->self(), Willing{pool, promise(pool)});
}

void Founding::on(NodeId from, const Propose& propose) {
  site_->send(from, Willing{propose.pool, promise(propose.pool)});
}

void Founding::on(NodeId from, const Willing& willing) {
  if (!charter_ || willing.pool != charter_->head.pool || silent_.erase(from) == 0) return;
  if (!willing.objection.empty()) return finish(std::unexpected(Refusal{true, willing.objection}));
  if (silent_.empty()) copy_->offer(*charter_);
}

void Founding::finish(const std::expected<void, Refusal>& outcome) {
  charter_.reset();
  silent_.clear();
  for (Done& done : std::exchange(waiting_, {})) done(outcome);
}

}  // namespace quorate::cluster
