#include "server/space_watch.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "core/codec.h"

namespace quorate::server {
namespace {

constexpr TimerId space_timer{1};
constexpr Duration between_announcements = 1s;
constexpr Duration announcement_holds = 5s;  // then that node is gone, and must not hold up the others

std::string why_no_room_here(const runtime::Node& node, std::uint64_t quota,
                             const std::function<std::uint64_t()>& used) {
  if (node.low_on_space()) return "the disk of this node is nearly full, so new data is refused";
  if (quota == 0 || used() < quota) return {};
  return fmt::format("the keyspace has reached its quota of {} bytes, so new data is refused", quota);
}

}  // namespace

void SpaceWatch::add_to(runtime::NodeConfig& node, SpaceWatch*& made) {
  node.participants.push_back({"/space", [&made](runtime::Node& host, KeyspaceId id, const Recovered&) {
                                 auto watch = std::make_unique<SpaceWatch>(host, id);
                                 made = watch.get();
                                 return watch;
                               }});
}

std::set<NodeId> SpaceWatch::full_nodes() const {
  std::set<NodeId> nodes;
  if (!any_) return nodes;
  const std::scoped_lock lock(mutex_);
  for (const auto& [id, until] : full_until_) nodes.insert(id);
  return nodes;
}

void SpaceWatch::receive(NodeId from, const Bytes& frame) {
  const auto full = codec::decode<bool>(frame);
  if (!full) return;
  {
    const std::scoped_lock lock(mutex_);
    full_until_[from] = node_.io().env().now + (*full ? announcement_holds : Duration());
  }
  forget_and_rearm();
}

bool SpaceWatch::turn() {
  if (low_ == node_.low_on_space()) return false;
  low_ = !low_;
  announce();
  return false;
}

void SpaceWatch::timer(TimerId /*id*/) {
  timer_set_ = false;
  low_ ? announce() : forget_and_rearm();
}

void SpaceWatch::announce() {
  const Bytes frame = codec::encode(low_);
  for (const auto& peer : node_.peers()) {
    if (peer.connected) node_.send(peer.id, id_, frame);
  }
  receive(node_.id(), frame);
}

void SpaceWatch::forget_and_rearm() {
  const Instant now = node_.io().env().now;
  const std::scoped_lock lock(mutex_);
  std::erase_if(full_until_, [now](const auto& each) { return each.second <= now; });
  any_ = !full_until_.empty();
  if (any_ && !std::exchange(timer_set_, true))
    node_.io().set_timer(id_, space_timer, now + between_announcements);
}

std::string why_no_room(const Served& served, const std::function<std::uint64_t()>& used) {
  if (std::string why = why_no_room_here(served.node, served.config.quota, used); !why.empty()) return why;
  const std::set<NodeId> full = served.space != nullptr ? served.space->full_nodes() : std::set<NodeId>();
  if (full.empty()) return {};
  const std::vector<Member> members = served.keyspace.status().membership.members;
  const auto is_full = [&](const Member& member) { return full.contains(served.node.node_of(member.id)); };
  // As many members as may lie must not be able to stop the writes.
  const std::size_t liars = served.keyspace.byzantine() && !members.empty() ? (members.size() - 1) / 3 : 0;
  if (std::cmp_less_equal(std::ranges::count_if(members, is_full), liars)) return {};
  return fmt::format("the disk of node {:x} is nearly full, so new data is refused",
                     served.node.node_of(std::ranges::find_if(members, is_full)->id).value);
}

std::string why_no_room(const Premises& premises, const std::function<std::uint64_t()>& used) {
  return why_no_room_here(premises.node, premises.config.quota, used);
}

}  // namespace quorate::server
