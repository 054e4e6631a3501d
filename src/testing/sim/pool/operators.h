// What people ask of a pool, at any node and at any time, and what they may then expect of its atlas.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "sim/pool/scene.h"

namespace quorate::sim::pool {

class Operators {
 public:
  explicit Operators(Scene& scene) : scene_(&scene) {}

  void start();  // founds the pool, brings the nodes and creates the keyspaces; then does anything
  [[nodiscard]] bool has_set_up() const { return to_join_ == 0 && to_create_ == 0; }
  void stop() { stopped_ = true; }
  [[nodiscard]] bool idle() const { return open_ == 0; }
  void join(Resident& newcomer, std::function<void()> then);  // asks until it is done
  void remove_the_dead();                                     // and those that never came up
  // Whether one more node may go, so that enough stay.
  [[nodiscard]] bool may_spare_one() const;
  void spared(NodeId node) { spared_.insert(node); }
  [[nodiscard]] bool is_spared(NodeId node) const { return spared_.contains(node); }
  [[nodiscard]] std::optional<std::string> flaw_in(const cluster::Atlas& atlas) const;

 private:
  using Outcome = std::expected<void, cluster::Refusal>;
  enum class Fate : std::uint8_t { unknown, there, absent };

  void set_up(bool shard);
  void ask_for_gateways();
  void act();
  void ask(const std::string& what, cluster::Change change,
           std::function<void(const Outcome&, Resident&)> then);
  void create(bool shard, std::function<void(bool)> then);
  void drop(const cluster::KeyspaceRow& row);
  void amend(const cluster::KeyspaceRow& row);
  void set_duty(const cluster::NodeRow& row);
  [[nodiscard]] std::uint32_t draw_replicas();

  Scene* scene_;
  std::map<std::string, Fate> keyspaces_;
  std::set<NodeId> spared_;  // they may be draining, leaving or dead
  std::uint32_t to_join_ = 1;
  std::uint32_t to_create_ = 1;
  std::uint64_t open_ = 0;
  bool stopped_ = false;
};

}  // namespace quorate::sim::pool
