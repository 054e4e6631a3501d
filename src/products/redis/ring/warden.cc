#include "redis/ring/warden.h"

#include <algorithm>
#include <utility>

#include "core/codec.h"
#include "node/keyspace.h"

namespace quorate::eventual {
namespace {

// The log ignores an amendment that comes before the first charter.
bool is_founded(const Bytes& charter) {
  return codec::decode<Charter>(charter).value_or(Charter()).version != 0;
}

}  // namespace

std::optional<Charter> Warden::newer_charter() {
  const Bytes row = site_->group.members()->model().query({});
  if (std::exchange(read_, row) == row) return std::nullopt;
  auto charter = codec::decode<Charter>(row);
  if (!charter || charter->version <= site_->charter.version) return std::nullopt;
  return *std::move(charter);
}

void Warden::propose(const Amendment& amendment, std::move_only_function<void(bool)> done) {
  ++under_way_;
  site_->group.members()->propose(codec::encode(amendment),
                                  [this, alive = std::weak_ptr(alive_),
                                   done = std::move(done)](const replica::Outcome<Bytes>& outcome) mutable {
                                    if (alive.expired()) return;
                                    --under_way_;
                                    if (done) done(outcome && is_founded(*outcome));
                                  });
}

void Warden::tend() {
  const node::Keyspace& log = *site_->group.members();
  if (busy() || log.leader().none()) return;
  const bool leads = log.leader() == log.self();
  auto due = due_of_member();
  if (!due && leads) due = due_of_leader();
  if (due) return propose(*due);
  if (leads) remove_former();
}

std::optional<Amendment> Warden::due_of_member() const {
  const Charter& charter = site_->charter;
  const NodeId self = site_->self;
  if (charter.version == 0)
    return charter.has(self) ? std::optional<Amendment>(Found{charter}) : std::nullopt;
  Join join{{self, site_->settings.zone}};
  const Host* own = charter.next.find(self);
  if (own != nullptr ? *own != join.host : !charter.has(self) && !charter.had(self)) return join;
  const bool is_empty =
      site_->store.totals().rows == 0 && coordinator_->under_way() == 0 && site_->durable(site_->mark());
  if (charter.has(self) && !charter.places(self) && is_empty) return Drop{self};
  return std::nullopt;
}

// Only an operator, or a pool, makes a member leave. If it is dead, the others go on without what it has.
std::optional<Amendment> Warden::due_of_leader() const {
  const Charter& charter = site_->charter;
  if (charter.version == 0) return std::nullopt;
  for (const auto& [member, peer] : peers_->all()) {
    const bool dead = peer.standing != dissemination::Standing::alive &&
                      site_->now() - peer.heard >= site_->settings.drop_after;
    if ((dead && charter.next.find(member) == nullptr) || site_->group.members()->removed(member)) {
      if (amended(charter, Drop{member}) != charter) return Drop{member};
    }
  }
  if (charter.next.copies != site_->settings.n) return SetCopies{site_->settings.n};
  if (charter.moving() && rounds_->next_layout_has_all()) return Arrive{charter.version};
  return std::nullopt;
}

// A pool removes its own seats.
void Warden::remove_former() {
  node::Keyspace& log = *site_->group.members();
  const auto is_left = [&](NodeId id) { return !log.once_removed(id); };
  if (log.seated() || std::ranges::none_of(site_->charter.former, is_left)) return;
  const std::vector<Member> base = log.status().membership.members;
  std::vector<Member> members = base;
  const auto gone =
      std::ranges::find_if(members, [this](const Member& each) { return site_->charter.had(each.id); });
  if (gone == members.end()) return;
  members.erase(gone);
  ++under_way_;
  log.reconfigure(base, std::move(members), [this, alive = std::weak_ptr(alive_)](const auto& /*outcome*/) {
    if (!alive.expired()) --under_way_;
  });
}

}  // namespace quorate::eventual
