#include "redis/ring/walker.h"

#include <algorithm>
#include <utility>

namespace quorate::eventual {
namespace {

constexpr std::size_t bytes_of_a_page = 1U << 20U;

}  // namespace

void Walker::read(const Page& page, Done done) {
  ask({page, std::move(done), site_->now() + site_->settings.time_out});
}

void Walker::ask(Listing listing) {
  const std::uint64_t id = site_->next_id();
  listing.again_at = site_->now() + 2 * site_->settings.patience;
  listing.version = site_->charter.version;
  listing.awaited.clear();
  listing.whole.clear();
  listing.answers = 0;
  for (const NodeId member : site_->charter.members) {
    if (peers_->reachable(member)) listing.awaited.push_back(member);
    site_->send(member, List{id, listing.page.from, listing.page.rows, listing.page.database});
  }
  listings_.emplace(id, std::move(listing));
}

// Keys with one place stay on one page, since no cursor leads between them.
void Walker::on(NodeId from, const List& list, bool same_charter) {
  Listed listed{list.id, site_->whole && same_charter, {}, place_count};
  const auto at = site_->store.cursor();
  std::uint64_t last = list.from;
  std::size_t rows = 0;
  std::size_t bytes = 0;
  for (at->seek(key_at(list.from)); list.from < place_count && at->valid(); at->next()) {
    const std::uint64_t place = place_of(at->key());
    const bool full = rows >= std::clamp(list.rows, 1U, rows_of_a_page) || bytes >= bytes_of_a_page;
    if (std::exchange(last, place) != place && full) {
      listed.next = place;
      break;
    }
    ++rows;
    bytes += at->key().size() + bytes_behind(at->value());
    if (list.database.value_or(database_of(at->key())) == database_of(at->key()))
      listed.keys.push_back(Bytes::copy(at->key()));
  }
  site_->send(from, std::move(listed));
}

void Walker::on(NodeId from, const Listed& listed) {
  const auto found = listings_.find(listed.id);
  if (found == listings_.end()) return;
  Listing& listing = found->second;
  std::erase(listing.awaited, from);
  if (site_->charter.places(from)) ++listing.answers;
  if (listed.whole) listing.whole.push_back(from);
  for (const Bytes& key : listed.keys) {
    if (key.size() >= key_head_bytes) listing.keys.insert(key.str());
  }
  listing.next = std::min(listing.next, listed.next);
  if (listing.awaited.empty() && is_covered(listing)) fetch(std::move(listings_.extract(found).mapped()));
}

bool Walker::is_covered(const Listing& listing) const {
  for (std::uint64_t range = listing.page.from >> 40U; range < range_count && range << 40U < listing.next;
       ++range) {
    const Nodes& owners = site_->ring[range].owners;
    if (std::ranges::find_first_of(owners, listing.whole) == owners.end()) return false;
  }
  const auto missing = std::ranges::count_if(site_->charter.members, [&](NodeId member) {
    return site_->charter.places(member) && !among(listing.whole, member);
  });
  // Unless W is configured, a member that is cut off from all others may have acknowledged writes.
  const std::uint32_t least_copies = std::max(site_->settings.quorum.w, 1U);
  if (listing.page.complete && std::cmp_greater_equal(missing, least_copies)) return false;
  return listing.version == site_->charter.version;
}

bool Walker::may_have_hints() const {
  return site_->charter.moving() || site_->charter.members.size() > site_->charter.current.copies;
}

void Walker::tend() {
  std::vector<std::uint64_t> due;
  for (const auto& [id, listing] : listings_) {
    if (site_->now() >= listing.again_at) due.push_back(id);
  }
  for (const std::uint64_t id : due) {
    Listing listing = std::move(listings_.extract(id).mapped());
    if (is_covered(listing)) {
      fetch(std::move(listing));
    } else if (site_->now() < listing.deadline) {
      ask(std::move(listing));
    } else {
      listing.done({}, std::nullopt);
    }
  }
}

void Walker::fetch(Listing listing) {
  if (!site_->serves()) return listing.done({}, std::nullopt);
  if (listing.page.complete) listing.page.quorum.r = listing.answers;
  std::vector<Access> keys;
  const auto parts = listing.page.shapes_only ? std::optional(Parts()) : std::nullopt;
  for (const std::string& key : listing.keys) {
    if (place_of(key) < listing.next) keys.push_back({key, false, parts});
  }
  const auto remove = [site = site_](std::span<Access> seen) {
    for (Access& access : seen) {
      Edit edit(access.seen.value, site->author());
      if (access.readable) edit.remove_all();
      access.seen.changed = edit.apply();
    }
  };
  coordinator_->run(
      std::move(keys), listing.page.quorum, listing.page.removes ? Coordinator::Step(remove) : nullptr,
      [done = std::move(listing.done), next = listing.next](std::span<Access> seen) mutable {
        const bool all =
            std::ranges::all_of(seen, [](const Access& access) { return access.readable && access.stored; });
        done(seen, all ? std::optional(next) : std::nullopt);
      });
}

}  // namespace quorate::eventual
