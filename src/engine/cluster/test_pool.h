// An atlas for tests, changed by the directory's rules.
#pragma once

#include <string>

#include <gtest/gtest.h>

#include "cluster/founding.h"
#include "cluster/placement.h"
#include "cluster/rules.h"

namespace quorate::cluster {

struct TestPool {
  // A founder for each letter, which is its zone.
  explicit TestPool(const std::string& zones) {
    Membership members;
    for (std::uint64_t n = 1; n <= zones.size(); ++n) members.members.push_back({NodeId(n), Role::voter, {}});
    must(Found{charter_of(ClusterId(7), members, {})});
    for (std::uint64_t n = 1; n <= zones.size(); ++n) must(Describe{NodeId(n), machine(n, zones[n - 1])});
  }

  static Machine machine(std::uint64_t n, char zone) {
    const std::string name = "n" + std::to_string(n);
    return {.name = name,
            .zone = std::string(1, zone),
            .peer_urls = {"http://" + name + ":1"},
            .key = "key " + name};
  }

  // The refusal; empty if it is done.
  std::string ask(const Change& change) {
    auto delta = effect_of(change, atlas);
    if (!delta) return delta.error();
    if (atlas.follows(*delta)) atlas.take(*std::move(delta));
    return {};
  }
  void must(const Change& change) { EXPECT_EQ(ask(change), ""); }

  NodeId join(char zone) {
    const NodeId id(atlas.nodes().size() + 1);
    must(Admit{id, machine(id.value, zone)});
    return id;
  }
  const KeyspaceRow& create(const std::string& name, std::uint32_t replicas = 3) {
    must(Create{{.name = name, .protocol = "p", .replicas = replicas}});
    return *atlas.keyspace_named(name);
  }

  // As the leaders of the keyspaces would.
  void finish_moves() {
    const Delta all = atlas.since(0);
    for (const KeyspaceRow& row : all.keyspaces) {
      Report report{row.serial};
      for (const Seat& seat : row.seats) {
        if (seat.gateway && seat.stage == Stage::joining) continue;
        report.seats.push_back({seat.id, seat.stage <= Stage::voting ? Stage::voting : Stage::gone});
      }
      must(report);
    }
  }
  // Until placement wants no more. Gives the seats that were added.
  int settle(const Health& health = {}) {
    int added = 0;
    for (int round = 0; round < 1000; ++round) {
      const auto moves = plan(atlas, health);
      if (moves.empty()) return added;
      for (const Move& move : moves) must(move), added += move.add_at ? 1 : 0;
      finish_moves();
    }
    ADD_FAILURE() << "the moves do not end";
    return added;
  }
  [[nodiscard]] int load(NodeId node) const {
    int seats = 0;
    for (const auto& [serial, row] : atlas.keyspaces()) seats += atlas.seat_at(row, node) != nullptr ? 1 : 0;
    return seats;
  }

  Atlas atlas;
};

}  // namespace quorate::cluster
