#include "cluster/rules.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "cluster/placement.h"
#include "cluster/policy.h"
#include "cluster/shard_groups.h"
#include "cluster/witnesses.h"
#include "core/id_text.h"

namespace quorate::cluster {
namespace {

using Ruled = std::expected<void, std::string>;

constexpr std::size_t drops_kept = 64;
constexpr std::uint32_t last_node_number = 0xffff;

template <class... Parts>
Ruled refuse(fmt::format_string<Parts...> words, Parts&&... parts) {
  return std::unexpected(fmt::format(words, std::forward<Parts>(parts)...));
}

Ruled check(const Machine& machine) {
  constexpr std::size_t longest = 300;
  if (!is_plain_name(machine.name, "-_.") || !(machine.zone.empty() || is_plain_name(machine.zone, "-_.")))
    return refuse("the name and the zone of a node have at most 64 letters, digits, '-', '_' and '.'");
  const auto unfit = [](const std::string& text) {
    return text.size() > longest || std::ranges::any_of(text, [](char c) { return c <= ' ' || c > '~'; });
  };
  if (machine.peer_urls.size() > 8 || std::ranges::any_of(machine.peer_urls, unfit) || unfit(machine.host) ||
      machine.key.size() > longest || std::ranges::any_of(machine.listens, [&](const auto& each) {
        return unfit(each.first) || unfit(each.second);
      }))
    return refuse("a node has at most 8 addresses, of at most {} printable characters", longest);
  return {};
}

Ruled edit_changes(Spec& spec, const Amend& amend) {
  for (const auto& [key, value] : amend.changes)
    value ? void(spec.changes[key] = *value) : void(spec.changes.erase(key));
  std::size_t bytes = 0;
  for (const auto& [key, value] : spec.changes) bytes += key.size() + value.size();
  if (bytes <= most_settings_bytes) return {};
  return refuse("the settings of a keyspace have at most {} bytes", most_settings_bytes);
}

class Rules {
 public:
  explicit Rules(const Atlas& atlas)
      : atlas_(&atlas), delta_{.from = atlas.version(), .head = atlas.head()} {}

  Delta result() && {
    if (delta_.nodes.empty() && delta_.keyspaces.empty() && delta_.head == atlas_->head())
      return std::move(delta_);
    const Version version = std::max(atlas_->version(), charter_version) + 1;
    delta_.head.version = version;
    for (auto& row : delta_.nodes) row.version = version;
    for (auto& row : delta_.keyspaces) row.version = version;
    return std::move(delta_);
  }

  Ruled operator()(const Found& found) {
    if (atlas_->version() == 0) delta_ = found.charter;
    return {};
  }

  // Keyspaces.

  Ruled operator()(const Create& create) {
    Spec spec = create.spec;
    const KeyspaceRow like{.spec = spec};
    if (spec.replicas == 0) {
      spec.replicas = 3;
      while (spec.replicas > 1 && room_for(*atlas_, like, spec.replicas) < spec.replicas) --spec.replicas;
    }
    if (auto fits = check_new(spec); !fits) return fits;
    if (auto fits = check_replicas(like, spec.replicas); !fits) return fits;
    if (const auto* other = at_port(spec.port))
      return refuse("keyspace '{}' has port {}", other->spec.name, spec.port);
    KeyspaceRow& row = add(std::move(spec));
    row.bytes = create.bytes;
    for (const NodeId node :
         place(*atlas_, row.spec.replicas, {create.avoid.begin(), create.avoid.end()}, row)) {
      row.founders.push_back(new_seat(node));
      row.seats.push_back({row.founders.back(), Stage::voting});
    }
    return {};
  }

  Ruled operator()(const Adopt& adopt) {
    const KeyspaceRow* known = atlas_->keyspace_named(adopt.spec.name);
    if (known != nullptr && known->from_file && adopt.spec.settings.size() <= most_settings_bytes) {
      return edit(known->serial, [&](KeyspaceRow& row) -> Ruled {
        row.spec.port = adopt.spec.port;
        row.spec.settings = adopt.spec.settings;
        row.pinned = row.pinned || adopt.fixed;
        return {};
      });
    }
    if (auto fits = check_new(adopt.spec); !fits) return fits;
    KeyspaceRow& row = add(adopt.spec);
    row.from_file = true;
    row.pinned = adopt.pinned;
    return {};
  }

  Ruled operator()(const Drop& drop) {
    const KeyspaceRow* row = atlas_->keyspace(drop.serial);
    if (row == nullptr || drop.serial == directory_serial)
      return refuse("there is no such keyspace any more");
    if (row->from_file)
      return refuse("keyspace '{}' comes from the configuration of its first members, and stays",
                    row->spec.name);
    auto& dropped = delta_.head.dropped;
    dropped.push_back({drop.serial, atlas_->version() + 1});
    if (dropped.size() <= drops_kept) return {};
    delta_.head.forgotten = dropped.front().version;
    dropped.erase(dropped.begin());
    return {};
  }

  Ruled operator()(const Amend& amend) {
    return edit(amend.serial, [&](KeyspaceRow& row) -> Ruled {
      row.pinned = amend.pinned.value_or(row.pinned);
      row.gateways = amend.gateways.value_or(row.gateways);
      row.bytes = amend.bytes.value_or(row.bytes);
      if (auto fits = edit_changes(row.spec, amend); !fits) return fits;
      if (amend.replicas) {
        if (row.pinned) return refuse("keyspace '{}' is pinned to its members: add --movable", row.spec.name);
        if (auto fits = check_replicas(row, *amend.replicas); !fits) return fits;
        row.spec.replicas = *amend.replicas;
      }
      if (amend.protocol.empty() || amend.protocol == row.next_protocol) return {};
      // Its leader may have begun that change, so it can not be called off.
      if (!row.next_protocol.empty())
        return refuse("keyspace '{}' is on its way to {}: wait for that", row.spec.name, row.next_protocol);
      for (const Seat& seat : row.seats) {
        const NodeRow* node = atlas_->node(atlas_->node_of(seat.id));
        if (seat.stage != Stage::gone && node != nullptr && !follows(*node, amend.protocol))
          return refuse("keyspace '{}' has a witness, which can not run {}", row.spec.name, amend.protocol);
      }
      if (amend.protocol != row.runs) row.next_protocol = amend.protocol;
      return {};
    });
  }

  Ruled operator()(const Move& move) {
    return edit(move.serial, [&](KeyspaceRow& row) -> Ruled {
      if (row.version != move.as_of) return refuse("the keyspace has changed since");
      if (move.retire && has_the_last_state(*atlas_, row, move.retire))
        return refuse("only witnesses would be left");
      if (move.retire) advance(row, {move.retire, Stage::retiring});
      if (move.leads) row.leads = move.leads;
      if (move.add_at.none()) return {};
      const NodeRow* node = atlas_->node(move.add_at);
      const Seat* there = atlas_->seat_at(row, move.add_at);
      const bool promotes =
          there != nullptr && there->gateway && there->stage == Stage::joining && !move.gateway;
      if (node == nullptr || node->duty != Duty::active || (there != nullptr && !promotes))
        return refuse("that node can not take a seat");
      const auto witnesses = std::ranges::count_if(row.seats, [&](const Seat& seat) {
        const NodeRow* its = atlas_->node(atlas_->node_of(seat.id));
        return seat.stage <= Stage::voting && is_witness(its) && its->duty == Duty::active;
      });
      // One more than it keeps, since a witness that is dead gets its successor first.
      const std::size_t most = most_witnesses(row, row.spec.replicas);
      const std::size_t for_now = move.retire || most == 0 ? most : most + 1;
      if (is_witness(node) &&
          (move.gateway || !follows(*node, row) || std::cmp_greater_equal(witnesses, for_now)))
        return refuse("that node is a witness, and the keyspace can take none");
      if (promotes) std::ranges::find(row.seats, there->id, &Seat::id)->gateway = false;
      if (!promotes) row.seats.push_back({new_seat(move.add_at), Stage::joining, move.gateway});
      return {};
    });
  }

  Ruled operator()(const Report& report) {
    return edit(report.serial, [&](KeyspaceRow& row) -> Ruled {
      const bool by_hand = row.from_file && (row.pinned || row.seats.empty());
      for (const Seat& seat : report.seats) {
        // A seat that the row lacks is gone. A node that it lacks was added by hand.
        const bool added = row.from_file && row.seat(seat.id) == nullptr && atlas_->node(seat.id) != nullptr;
        const bool removed = !added && row.pinned && seat.stage == Stage::gone && !atlas_->is_seat(seat.id) &&
                             row.seat(seat.id) != nullptr && row.seat(seat.id)->stage < Stage::retiring;
        if (removed) leaves_with(row.serial, seat.id);
        added ? row.seats.push_back(seat) : advance(row, seat);
      }
      if (by_hand) row.spec.replicas = static_cast<std::uint32_t>(row.count(Stage::voting));
      if (report.generation <= row.generation) return {};
      row.generation = report.generation;
      row.runs = report.runs;
      row.next_protocol.clear();
      return {};
    });
  }

  // Where one command stops every replica, a majority stays: after a restart they may work again.
  Ruled operator()(const Fail& fail) {
    return edit(fail.serial, [&](KeyspaceRow& row) -> Ruled {
      const Seat* seat = row.seat(fail.seat);
      if (seat == nullptr || seat->stage >= Stage::retiring) return {};
      const std::size_t voters = row.count(Stage::voting) + row.count(Stage::retiring);
      const bool needed = seat->stage == Stage::voting && 2 * (row.count(Stage::voting) - 1) <= voters;
      if (row.pinned || needed || has_the_last_state(*atlas_, row, fail.seat))
        return refuse("the replica can not be replaced now");
      advance(row, {fail.seat, Stage::retiring});
      return {};
    });
  }

  // Nodes.

  Ruled operator()(const Admit& admit) {
    if (const NodeRow* known = atlas_->node(admit.node)) {
      if (known->duty == Duty::removed) return refuse("this node was removed: empty its data directory");
      if (!admit.machine.key.empty() && known->machine.key != admit.machine.key)
        return refuse("another node has this id");
      return {};
    }
    if (auto fits = check(admit.machine); !fits) return fits;
    const std::size_t ever = atlas_->nodes().size();
    if (admit.node.none() || ever >= last_node_number || ever - atlas_->count(Duty::removed) >= most_nodes)
      return refuse("a pool has at most {} nodes at a time, and {} ever", most_nodes, last_node_number);
    if (auto made = make_way(admit); !made) return made;
    delta_.nodes.push_back({admit.node, static_cast<std::uint32_t>(ever + 1), admit.machine});
    return {};
  }

  Ruled operator()(const Describe& describe) {
    if (!atlas_->has(describe.node)) return refuse("there is no such node");
    if (auto fits = check(describe.machine); !fits) return fits;
    NodeRow row = *atlas_->node(describe.node);
    if (!row.machine.key.empty() && row.machine.key != describe.machine.key)
      return refuse("the pool knows this node by another key");
    if (std::exchange(row.machine, describe.machine) != describe.machine)
      delta_.nodes.push_back(std::move(row));
    return {};
  }

  Ruled operator()(const SetDuty& set) {
    if (!atlas_->has(set.node) || set.duty > Duty::removed) return refuse("there is no such node");
    NodeRow row = *atlas_->node(set.node);
    if (row.duty == set.duty) return {};
    if (auto able = check_duty(row, set.duty); !able) return able;
    row.duty = set.duty;
    if (set.duty == Duty::removed) row.machine = {.key = row.machine.key};  // so that it can be told
    delta_.nodes.push_back(std::move(row));
    return {};
  }

  Ruled operator()(const SetToken& set) {
    if (set.renew || delta_.head.token.empty()) delta_.head.token = set.token;
    return {};
  }

  // A replica of release 0.3 refuses this command as unknown. While there may be one, all must refuse it.
  Ruled operator()(const SetPolicy& set) {
    if (auto able = all_nodes_upgraded(*atlas_); !able) return able;
    const auto before = stored_policy(*atlas_);
    const auto after = before ? changed(*before, set) : before;
    if (!after) return std::unexpected(after.error());
    return edit(directory_serial, [&](KeyspaceRow& row) -> Ruled {
      if (*after != *before) row.spec.settings = stored_form(*after);
      return {};
    });
  }

 private:
  [[nodiscard]] Ruled check_new(const Spec& spec) const {
    if (!is_plain_name(spec.name))
      return refuse("a keyspace's name has 1 to 64 letters, digits, '-' and '_'");
    if (atlas_->keyspace_named(spec.name) != nullptr)
      return refuse("there is a keyspace '{}' already", spec.name);
    if (atlas_->keyspaces().size() > most_keyspaces)
      return refuse("a pool has at most {} keyspaces", most_keyspaces);
    if (spec.port > UINT16_MAX) return refuse("a port is at most {}", UINT16_MAX);
    if (spec.settings.size() > most_settings_bytes)
      return refuse("the settings of a keyspace have at most {} bytes", most_settings_bytes);
    return {};
  }

  [[nodiscard]] Ruled check_replicas(const KeyspaceRow& row, std::uint32_t replicas) const {
    constexpr std::uint32_t most_of_a_ring = 64;  // no request of a client goes through its log
    if (replicas == 0 || replicas > (row.spec.protocol == "gossip" ? most_of_a_ring : most_replicas))
      return refuse("a keyspace has 1 to {} replicas, and by gossip up to {}", most_replicas, most_of_a_ring);
    if (const std::size_t nodes = room_for(*atlas_, row, replicas); replicas > nodes)
      return refuse("{} replicas need as many nodes, and {} take replicas", replicas, nodes);
    return {};
  }

  [[nodiscard]] const KeyspaceRow* at_port(std::uint32_t port) const {
    for (const auto& [serial, row] : atlas_->keyspaces()) {
      if (port != 0 && row.spec.port == port) return &row;
    }
    return nullptr;
  }

  [[nodiscard]] Ruled check_duty(const NodeRow& node, Duty duty) const {
    if (duty == Duty::active) return {};
    if (duty == Duty::removed && node.duty != Duty::leaving) return refuse("the node is not leaving");
    if (room_for(*atlas_, {}, 1, node.id) == 0) return refuse("no other node takes replicas");
    for (const auto& [serial, row] : atlas_->keyspaces()) {
      if (atlas_->seat_at(row, node.id) == nullptr) continue;
      if (duty == Duty::removed) return refuse("the node still has a replica of '{}'", row.spec.name);
      if (row.pinned) {
        return refuse("keyspace '{0}' is pinned to {1}: run `quorate keyspace set {0} --movable` first",
                      row.spec.name, node.machine.name);
      }
      const std::size_t others = room_for(*atlas_, row, row.spec.replicas, node.id);
      if (duty == Duty::draining && serial != directory_serial && others < row.spec.replicas) {
        return refuse(
            "keyspace '{0}' needs {1} nodes, and {2} would be left: add a node first. `quorate node remove "
            "{3}` "
            "goes on with fewer replicas",
            row.spec.name, row.spec.replicas, others, node.machine.name);
      }
    }
    return {};
  }

  // A machine that lost its disk comes back as a new node, with the name or the address of the old one.
  Ruled make_way(const Admit& admit) {
    for (const auto& [id, row] : atlas_->nodes()) {
      const auto& urls = row.machine.peer_urls;
      const bool same_address = std::ranges::find_first_of(urls, admit.machine.peer_urls) != urls.end();
      if (row.duty >= Duty::leaving || (!same_address && row.machine.name != admit.machine.name)) continue;
      if (std::ranges::count(admit.dead, id) == 0) {
        return refuse("node {} ({}) has this {}, and is not known to be dead", row.machine.name, to_hex(id),
                      same_address ? "address" : "name");
      }
      delta_.nodes.push_back(row);
      delta_.nodes.back().duty = Duty::leaving;
    }
    return {};
  }

  // etcd's tools switch a member off once they have removed it. So it leaves the pool, too, unless it is a
  // member of another keyspace of its file.
  void leaves_with(Serial serial, NodeId node) {
    const auto keeps = [&](const auto& each) {
      const Seat* seat = each.second.seat(node);
      return each.first != serial && seat != nullptr && seat->stage != Stage::gone;
    };
    const NodeRow* row = atlas_->node(node);
    if (row == nullptr || row->duty >= Duty::leaving || std::ranges::any_of(atlas_->keyspaces(), keeps))
      return;
    delta_.nodes.push_back(*row);
    delta_.nodes.back().duty = Duty::leaving;
  }

  KeyspaceRow& add(Spec spec) {
    KeyspaceRow& row = delta_.keyspaces.emplace_back();
    row.serial = ++delta_.head.last_serial;
    row.runs = spec.protocol;
    row.spec = std::move(spec);
    return row;
  }

  NodeId new_seat(NodeId node) { return Atlas::seat_id(++delta_.head.last_seat, atlas_->node(node)->number); }

  void advance(KeyspaceRow& row, const Seat& to) const {
    const auto seat = std::ranges::find(row.seats, to.id, &Seat::id);
    if (seat == row.seats.end() || to.stage > Stage::gone) return;
    seat->stage = std::max(seat->stage, to.stage);
    if (to.stage == Stage::voting) seat->gateway = false;  // an operator has promoted it
    if (seat->stage == Stage::gone && atlas_->is_seat(to.id)) row.seats.erase(seat);
  }

  template <class Edit>
  Ruled edit(Serial serial, Edit change) {
    const KeyspaceRow* before = atlas_->keyspace(serial);
    if (before == nullptr) return refuse("there is no such keyspace any more");
    KeyspaceRow row = *before;
    Ruled ruled = change(row);
    if (row != *before) delta_.keyspaces.push_back(std::move(row));
    return ruled;
  }

  const Atlas* atlas_;
  Delta delta_;
};

}  // namespace

std::expected<Delta, std::string> effect_of(const Change& change, const Atlas& atlas) {
  Rules rules(atlas);
  if (Ruled ruled = std::visit(rules, change); !ruled) return std::unexpected(std::move(ruled.error()));
  return std::move(rules).result();
}

}  // namespace quorate::cluster
