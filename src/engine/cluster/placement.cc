#include "cluster/placement.h"

#include <algorithm>
#include <map>
#include <optional>
#include <tuple>

#include "cluster/shard_groups.h"
#include "cluster/witnesses.h"

namespace quorate::cluster {
namespace {

// Seats that get their data at one node at a time. Balance can wait, so it leaves room for repairs.
constexpr int most_incoming = 8;
constexpr int most_incoming_for_balance = 4;
constexpr std::size_t most_moves = 64;  // of one plan
constexpr std::int64_t lightest_shard = 64 << 10;
constexpr std::uint64_t heaviest_shard = std::uint64_t{1} << 48U;  // so that sums fit

struct Host {
  const NodeRow* row = nullptr;
  std::size_t zone = 0;
  bool unsure = false;
  bool dead = false;
  bool stays = false;  // it keeps its seats, and may get more
  // When the moves under way are over.
  std::int64_t seats = 0;  // but for those of shards
  std::int64_t bytes = 0;  // of shards
  int leads = 0;           // shards
  int incoming = 0;
  bool witness = false;  // it gets a seat only for the sake of its zone, or where no other node is free
  bool full = false;
  std::string_view region{};
};
using Scale = std::int64_t Host::*;

Scale scale_of(const KeyspaceRow& row) { return is_shard(row) ? &Host::bytes : &Host::seats; }

// A shard of unknown size counts as a usual one.
std::int64_t usual_bytes(const Atlas& atlas) {
  std::uint64_t sum = 0;
  std::uint64_t known = 0;
  for (const auto& [serial, row] : atlas.keyspaces()) {
    sum += std::min(row.bytes, heaviest_shard);
    known += row.bytes != 0 ? 1 : 0;
  }
  return static_cast<std::int64_t>(sum / std::max<std::uint64_t>(known, 1));
}

using Hosts = std::vector<Host*>;

int crowd(const Hosts& hosts, const Host& of) {
  return static_cast<int>(std::ranges::count(hosts, of.zone, &Host::zone));
}

bool matches_pin(const Host& host, std::string_view pin) {
  return !pin.empty() && !host.witness && (host.row->machine.name == pin || host.region == pin);
}

std::ptrdiff_t matching_pin(const Hosts& hosts, std::string_view pin) {
  return std::ranges::count_if(hosts, [pin](const Host* host) { return matches_pin(*host, pin); });
}

// The only host at which the pinned leader can be is given up last.
Host* worst_of(const Hosts& hosts, Scale scale, std::string_view pin) {
  const bool one_can_lead = matching_pin(hosts, pin) == 1;
  return *std::ranges::max_element(hosts, {}, [&](const Host* host) {
    const bool needed = one_can_lead && matches_pin(*host, pin);
    return std::tuple(host->dead, !needed, crowd(hosts, *host), host->witness, host->*scale,
                      host->row->number);
  });
}

std::size_t witnesses_in(const Hosts& hosts) {
  return static_cast<std::size_t>(std::ranges::count(hosts, true, &Host::witness));
}

bool suits(const KeyspaceRow& row, const Host& host, const Hosts& beside) {
  return !host.witness ||
         (follows(*host.row, row) && witnesses_in(beside) < most_witnesses(row, row.spec.replicas));
}

class Placement {
 public:
  // `health` must outlive it.
  Placement(const Atlas& atlas, const Health& health, LeaderPin pin = {})
      : atlas_(&atlas),
        pin_(std::move(pin)),
        active_(atlas.count(Duty::active)),
        usual_bytes_(usual_bytes(atlas)) {
    std::map<std::string_view, std::size_t> zones;
    for (const auto& [id, row] : atlas.nodes()) {
      if (row.duty == Duty::removed) continue;
      hosts_[id] = {.row = &row,
                    .zone = zones.try_emplace(row.machine.zone, zones.size()).first->second,
                    .unsure = health.unsure.contains(id),
                    .dead = health.dead.contains(id),
                    .stays = row.duty == Duty::active && !health.lost.contains(id),
                    .witness = is_witness(&row),
                    .full = health.full.contains(id)};
      if (const auto region = health.regions.find(id); region != health.regions.end())
        hosts_[id].region = region->second;
    }
    zones_ = zones.size();
    for (const auto& [serial, row] : atlas.keyspaces()) count(row);
    for (const auto& [serial, row] : atlas.keyspaces()) {
      if (row.seats.size() <= wanted(row)) continue;
      Hosts kept = staying(row);
      while (kept.size() > wanted(row)) {
        Host* worst = outgoing_[serial].emplace_back(worst_of(kept, scale_of(row), pin_of(row)));
        std::erase(kept, worst);
        worst->*scale_of(row) -= weight(row);
      }
    }
  }

  std::vector<NodeId> first(std::size_t replicas, const KeyspaceRow& row) {
    Hosts chosen;
    std::vector<NodeId> nodes;
    while (chosen.size() < replicas) {
      Host* host =
          best([&](const Host& each) { return std::ranges::count(chosen, &each) == 0; }, row, chosen);
      if (host == nullptr) break;
      chosen.push_back(host);
      nodes.push_back(host->row->id);
    }
    return nodes;
  }

  std::vector<Move> moves() {
    std::vector<Move> all;
    for (const auto step :
         {&Placement::repair, &Placement::seat_gateways, &Placement::improve, &Placement::share_leads}) {
      for (const auto& [serial, row] : atlas_->keyspaces()) {
        if (all.size() == most_moves) return all;
        if ((row.pinned && step != &Placement::seat_gateways) ||
            std::ranges::count(all, serial, &Move::serial) != 0)
          continue;
        if (const auto move = (this->*step)(row); move && !drops_a_tail(row, *move)) all.push_back(*move);
      }
    }
    return all;
  }

 private:
  [[nodiscard]] std::string pin_of(const KeyspaceRow& row) const { return pin_ ? pin_(row.spec) : ""; }

  Host* host_of(const Seat& seat) {
    const auto found = hosts_.find(atlas_->node_of(seat.id));
    return found == hosts_.end() ? nullptr : &found->second;
  }

  // A shard that is nearly empty still takes memory and requests, so such shards must not gather at one node.
  [[nodiscard]] std::int64_t weight(const KeyspaceRow& row) const {
    if (!is_shard(row)) return 1;
    const auto bytes = static_cast<std::int64_t>(std::min(row.bytes, heaviest_shard));
    return std::max({bytes != 0 ? bytes : usual_bytes_, usual_bytes_ / 4, lightest_shard});
  }

  void count(const KeyspaceRow& row) {
    const Scale scale = scale_of(row);
    const std::int64_t its = weight(row);
    for (const Seat& seat : row.seats) {
      Host* host = host_of(seat);
      if (host == nullptr || seat.stage > Stage::voting || seat.gateway) continue;
      host->*scale += its;
      if (seat.id == row.leads) ++host->leads;
      // One that waits for a quorum, or for an operator, takes no bandwidth.
      if (seat.stage == Stage::joining && !row.pinned && has_quorum(row)) ++host->incoming;
    }
  }

  // The directory has three replicas, and five in a large pool. Two would bear no more than one.
  [[nodiscard]] std::size_t wanted(const KeyspaceRow& row) const {
    if (row.serial != directory_serial) return row.spec.replicas;
    if (active_ == 2 && row.count(Stage::voting) == 1) return 1;
    return std::max<std::size_t>(row.spec.replicas, active_ >= 10 ? 5 : 3);
  }

  // A seat that retires may vote until it is gone.
  bool has_quorum(const KeyspaceRow& row) {
    std::size_t voters = 0;
    std::size_t alive = 0;
    for (const Seat& seat : row.seats) {
      if (seat.gateway || (seat.stage != Stage::voting && seat.stage != Stage::retiring)) continue;
      const Host* host = host_of(seat);
      ++voters;
      if (host != nullptr && !host->dead) ++alive;
    }
    return 2 * alive > voters;
  }

  Hosts staying(const KeyspaceRow& row) {
    Hosts kept;
    for (const Seat& seat : row.seats) {
      Host* host = host_of(seat);
      if (host != nullptr && host->stays && seat.stage <= Stage::voting && !seat.gateway)
        kept.push_back(host);
    }
    return kept;
  }

  template <class Fit>
  Host* best(Fit fit, const KeyspaceRow& row, const Hosts& beside) {
    const Scale scale = scale_of(row);
    std::string pin = pin_of(row);
    if (matching_pin(beside, pin) != 0) pin.clear();
    const auto rank = [&](const Host& host) {
      return std::tuple(host.unsure, host.full, !matches_pin(host, pin), crowd(beside, host), host.witness,
                        host.*scale, host.seats, host.row->number);
    };
    Host* found = nullptr;
    for (auto& [id, host] : hosts_) {
      if (host.stays && (found == nullptr || rank(host) < rank(*found)) && fit(host) &&
          suits(row, host, beside))
        found = &host;
    }
    return found;
  }

  [[nodiscard]] bool is_free(const KeyspaceRow& row, const Host& host) const {
    const Seat* seat = atlas_->seat_at(row, host.row->id);
    return seat == nullptr || (seat->gateway && seat->stage == Stage::joining);
  }

  [[nodiscard]] Move add(const KeyspaceRow& row, Host& host) const {
    host.*scale_of(row) += weight(row);
    ++host.incoming;
    return {.serial = row.serial, .as_of = row.version, .add_at = host.row->id};
  }
  [[nodiscard]] Move retire(const KeyspaceRow& row, const Host& host) const {
    return {.serial = row.serial, .as_of = row.version, .retire = atlas_->seat_at(row, host.row->id)->id};
  }

  // While a full voter is away, a witness may have the only second copy of what that one lacks.
  bool drops_a_tail(const KeyspaceRow& row, const Move& move) {
    const Seat* seat = row.serial != directory_serial ? row.seat(move.retire) : nullptr;
    const Host* goes = seat != nullptr && seat->stage == Stage::voting ? host_of(*seat) : nullptr;
    if (goes == nullptr || !goes->witness || goes->dead) return false;
    return std::ranges::any_of(row.seats, [this](const Seat& each) {
      const Host* host = each.stage == Stage::voting ? host_of(each) : nullptr;
      return host != nullptr && !host->witness && host->stays && host->unsure;
    });
  }

  // A keyspace that shrinks gives up its witnesses first, unless it has a voter that is dead.
  Host* extra_witness(const KeyspaceRow& row) {
    if (row.count(Stage::voting) <= wanted(row)) return nullptr;
    Hosts witnesses;
    for (const Seat& seat : row.seats) {
      Host* host = seat.stage == Stage::voting ? host_of(seat) : nullptr;
      if (host != nullptr && host->dead) return nullptr;
      if (host != nullptr && host->witness) witnesses.push_back(host);
    }
    if (witnesses.size() <= most_witnesses(row, row.spec.replicas)) return nullptr;
    return *std::ranges::min_element(witnesses, {}, &Host::stays);
  }

  // What keeps the keyspace at its number of replicas, on nodes that stay.
  std::optional<Move> repair(const KeyspaceRow& row) {
    Host* going = nullptr;  // of a voter
    for (const Seat& seat : row.seats) {
      Host* host = host_of(seat);
      if (host == nullptr || seat.gateway) continue;
      if (seat.stage == Stage::joining && (host->dead || !host->stays)) return retire(row, *host);
      if (seat.stage != Stage::voting || host->stays || has_the_last_state(*atlas_, row, seat.id)) continue;
      const auto urgency = [](const Host& each) { return std::pair(each.dead, each.row->duty); };
      if (going == nullptr || urgency(*host) > urgency(*going)) going = host;
    }
    if (row.count(Stage::joining) != 0 || !has_quorum(row)) return std::nullopt;
    const Hosts kept = staying(row);
    Host* spare = kept.size() < wanted(row)
                      ? best([&](const Host& host) { return is_free(row, host); }, row, kept)
                      : nullptr;
    const bool may_add =
        spare != nullptr && !spare->unsure && !spare->full && spare->incoming < most_incoming;
    // A seat can not retire while the others lack a quorum without it. A new one may give them that.
    if (row.moving()) return may_add ? std::optional(add(row, *spare)) : std::nullopt;
    if (const Host* extra = extra_witness(row)) return retire(row, *extra);
    // One for one: each voter that is dead or about to go makes the quorum harder to reach.
    if (going != nullptr && row.count(Stage::voting) > wanted(row)) return retire(row, *going);
    if (kept.size() > wanted(row)) return retire(row, *outgoing_.at(row.serial).front());
    if (kept.size() == wanted(row)) return std::nullopt;
    if (spare != nullptr) return may_add ? std::optional(add(row, *spare)) : std::nullopt;
    const bool shrinks = going != nullptr && !kept.empty() &&
                         (going->row->duty == Duty::leaving ||
                          (going->row->duty == Duty::draining && row.serial == directory_serial));
    return shrinks ? std::optional(retire(row, *going)) : std::nullopt;
  }

  // A keyspace of a file stays with the nodes whose files have it, as long as they stay.
  std::optional<Move> improve(const KeyspaceRow& row) {
    if (row.from_file || row.moving()) return std::nullopt;
    Hosts kept = staying(row);
    const bool settled = kept.size() == wanted(row) && kept.size() == row.count(Stage::voting);
    if (!settled || std::ranges::any_of(kept, &Host::unsure)) return std::nullopt;
    const std::string pin = pin_of(row);
    if (Host* leader = missing_leader(row, kept, pin))
      return leader->incoming < most_incoming_for_balance ? std::optional(add(row, *leader)) : std::nullopt;
    const Scale scale = scale_of(row);
    const std::int64_t its = weight(row);
    for (Host* target : lightest_of_each_zone(row, kept)) {
      kept.push_back(target);
      target->*scale += its;
      Host* worst = worst_of(kept, scale, pin);
      const bool spreads = crowd(kept, *worst) > crowd(kept, *target);
      const bool fills = worst->witness && !target->witness;
      target->*scale -= its;
      kept.pop_back();
      // Each move lowers the sum of the squares of the loads, so they end. A shard's must be worth its copy.
      const std::int64_t least_gap = is_shard(row) ? std::max(its + its / 4, worst->bytes / 20) : its;
      const bool evens = worst->*scale - target->*scale > least_gap && row.serial != directory_serial;
      if (!spreads && !fills && !evens) continue;
      if (target->incoming >= most_incoming_for_balance) return std::nullopt;
      worst->*scale -= its;
      return add(row, *target);
    }
    return std::nullopt;
  }

  // A node that matches the pin and can take a seat, if no replica is at such a node yet.
  Host* missing_leader(const KeyspaceRow& row, const Hosts& kept, const std::string& pin) {
    if (pin.empty() || matching_pin(kept, pin) != 0) return nullptr;
    return best(
        [&](const Host& host) {
          return matches_pin(host, pin) && !host.unsure && !host.full && is_free(row, host);
        },
        row, kept);
  }

  // A dead gateway counts in no quorum, so it stays until its node is lost. A pinned keyspace has none.
  std::optional<Move> seat_gateways(const KeyspaceRow& row) {
    const bool are_wanted = row.gateways && !row.pinned;
    std::size_t gateways = 0;
    for (const Seat& seat : row.seats) {
      const Host* host = seat.gateway && seat.stage == Stage::joining ? host_of(seat) : nullptr;
      if (host != nullptr && (!are_wanted || !host->stays)) return retire(row, *host);
      gateways += seat.gateway ? 1 : 0;
    }
    if (!are_wanted || gateways >= most_gateways || row.moving() || !has_quorum(row)) return std::nullopt;
    for (const auto& [id, host] : hosts_) {
      if (host.stays && !host.unsure && !host.full && !host.witness && atlas_->seat_at(row, id) == nullptr)
        return Move{.serial = row.serial, .as_of = row.version, .add_at = id, .gateway = true};
    }
    return std::nullopt;
  }

  // A node that is down keeps its share, and leads again when it is back.
  std::optional<Move> share_leads(const KeyspaceRow& row) {
    if (!is_shard(row) || row.moving()) return std::nullopt;
    Host* now = nullptr;
    Host* fewest = nullptr;
    for (const Seat& seat : row.seats) {
      Host* host = host_of(seat);
      if (host == nullptr || !host->stays || host->witness || seat.stage != Stage::voting) continue;
      if (seat.id == row.leads) now = host;
      if (!host->unsure && (fewest == nullptr || host->leads < fewest->leads)) fewest = host;
    }
    if (fewest == nullptr || (now != nullptr && now->leads <= fewest->leads + 1)) return std::nullopt;
    if (now != nullptr) --now->leads;
    ++fewest->leads;
    return Move{
        .serial = row.serial, .as_of = row.version, .leads = atlas_->seat_at(row, fewest->row->id)->id};
  }

  Hosts lightest_of_each_zone(const KeyspaceRow& row, const Hosts& beside) {
    const Scale scale = scale_of(row);
    Hosts lightest(zones_, nullptr);
    for (auto& [id, host] : hosts_) {
      Host*& so_far = lightest[host.zone];
      const bool lighter = so_far == nullptr ||
                           std::pair(host.witness, host.*scale) < std::pair(so_far->witness, so_far->*scale);
      if (host.stays && !host.unsure && !host.full && lighter && is_free(row, host) &&
          suits(row, host, beside))
        so_far = &host;
    }
    std::erase(lightest, nullptr);
    std::ranges::stable_sort(lightest, {}, scale);
    return lightest;
  }

  const Atlas* atlas_;
  LeaderPin pin_;
  std::size_t active_;
  std::int64_t usual_bytes_;
  std::size_t zones_ = 0;
  std::map<NodeId, Host> hosts_;
  std::map<Serial, Hosts> outgoing_;  // of keyspaces with too many seats, the worst first
};

}  // namespace

std::vector<NodeId> place(const Atlas& atlas, std::size_t replicas, const std::set<NodeId>& avoid,
                          const KeyspaceRow& row) {
  return Placement(atlas, {.unsure = avoid}).first(replicas, row);
}

// Without a pin the directory chooses among all good nodes. It sees keyspaces that are created at the same
// time, and this node may not.
std::set<NodeId> nodes_to_avoid(const Atlas& atlas, const Health& health, const Spec& spec,
                                const LeaderPin& pin) {
  if (health.full.empty() && (!pin || pin(spec).empty())) return health.unsure;
  KeyspaceRow row{.spec = spec};
  if (spec.replicas == 0)
    row.spec.replicas = static_cast<std::uint32_t>(std::min<std::size_t>(3, room_for(atlas, row, 3)));
  const std::vector<NodeId> chosen = Placement(atlas, health, pin).first(row.spec.replicas, row);
  const bool pinned = pin && !pin(spec).empty();
  std::set<NodeId> avoid;
  for (const auto& [id, node] : atlas.nodes()) {
    const bool unfit = pinned || health.unsure.contains(id) || health.full.contains(id);
    if (unfit && atlas.has(id) && std::ranges::count(chosen, id) == 0) avoid.insert(id);
  }
  return avoid;
}

std::vector<Move> plan(const Atlas& atlas, const Health& health, const LeaderPin& pin) {
  return Placement(atlas, health, pin).moves();
}

}  // namespace quorate::cluster
