// ZooKeeper's tree once more, naively: one map, copied for each request; watches as a list that is searched.
// The model is compared with it, in its tests and in the simulator.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "core/time.h"
#include "zookeeper/model/protocol.h"

namespace quorate::models::znode::reference {

struct Operation {
  OpCode type{};
  std::string path;
  std::string data{};
  std::int32_t flags = 0;
  std::int32_t version = -1;
  std::int64_t ttl = -1;
  std::int32_t permissions = permission::all;  // of set_acl: what anyone may do
};

struct Outcome {
  Error error = Error::ok;
  std::string path{};
  std::optional<Stat> stat{};
};

struct Change {
  std::int64_t zxid = 0;
  EventType type{};
  std::string path;
};

struct Node {
  std::string data{};
  Stat stat{};      // but for what follows from others
  int changes = 0;  // of its children, each creation and each deletion
  bool container = false;
  std::int64_t ttl = -1;
  std::optional<Duration> quiet{};  // since when nothing happened, in log time, where it ends by that
  std::int32_t permissions = permission::all;  // of anyone; its list has no other entry
};

enum class Way : std::uint8_t { data, children, persistent, recursive };

class Tree {
 public:
  Tree() {
    nodes["/"].changes = -1;
    nodes["/zookeeper"].changes = -2;
    nodes["/zookeeper/quota"];
    nodes["/zookeeper/config"].stat.aversion = -1;
  }

  // All of them, or none; the last outcome is the first failure.
  std::vector<Outcome> run(const std::vector<Operation>& operations, std::int64_t session) {
    const auto before = nodes;
    std::vector<Change> made;
    std::vector<Outcome> outcomes;
    for (const Operation& one : operations) {
      outcomes.push_back(run(one, session, made));
      if (outcomes.back().error == Error::ok) continue;
      nodes = before;
      return outcomes;
    }
    tell(made);
    return outcomes;
  }

  void close(std::int64_t session) {
    std::vector<std::string> gone;
    for (const auto& [path, node] : nodes) {
      if (node.stat.ephemeral_owner == session) gone.push_back(path);
    }
    for (const std::string& path : gone) remove(path);
  }

  // What goes by itself, each under a zxid of its own.
  void remove_quiet(Duration container_rest) {
    std::vector<std::pair<Duration, std::string>> due;
    for (const auto& [path, node] : nodes) {
      if (!node.quiet || !children(path).empty()) continue;
      due.emplace_back(*node.quiet + (node.ttl < 0 ? container_rest : std::chrono::milliseconds(node.ttl)),
                       path);
    }
    std::ranges::sort(due);
    for (const auto& [at, path] : due) {
      if (at > log_time) break;
      ++zxid;
      remove(path);
    }
  }

  [[nodiscard]] std::vector<std::string> children(const std::string& path) const {
    std::vector<std::string> names;
    for (const auto& [other, node] : nodes) {
      if (other != "/" && parent(other) == path) names.push_back(other.substr(other.rfind('/') + 1));
    }
    return names;
  }
  [[nodiscard]] Stat stat(const std::string& path) const {
    const Node& node = nodes.at(path);
    Stat stat = node.stat;
    stat.cversion = node.changes;
    stat.num_children = static_cast<std::int32_t>(children(path).size());
    stat.data_length = static_cast<std::int32_t>(node.data.size());
    return stat;
  }

  std::int64_t zxid = std::int64_t{1} << 32;
  std::int64_t now = 0;
  Duration log_time{};
  std::map<std::string, Node> nodes;
  std::vector<Change> changes;  // ever
  std::set<std::tuple<std::string, int, Way>> watches;
  std::map<int, std::vector<std::string>> told;  // by client

 private:
  static std::string parent(const std::string& path) {
    const std::size_t slash = path.rfind('/');
    return slash == 0 ? "/" : path.substr(0, slash);
  }

  Outcome run(const Operation& one, std::int64_t session, std::vector<Change>& made) {
    if (one.type == OpCode::set_acl) return set_acl(one);
    const bool changes_one =
        one.type == OpCode::delete_node || one.type == OpCode::set_data || one.type == OpCode::check;
    if (!changes_one) return create(one, session, made);
    if (one.type == OpCode::delete_node && one.path.starts_with("/zookeeper")) return {Error::bad_arguments};
    if (one.type == OpCode::delete_node && forbids(parent(one.path), permission::remove))
      return {Error::no_auth};
    const auto found = nodes.find(one.path);
    if (found == nodes.end()) return {Error::no_node};
    if (one.type == OpCode::set_data && forbids(one.path, permission::write)) return {Error::no_auth};
    if (one.version != -1 && one.version != found->second.stat.version) return {Error::bad_version};
    if (one.type == OpCode::check) return {};
    if (one.type == OpCode::delete_node) {
      if (!children(one.path).empty()) return {Error::not_empty};
      remove(one.path, made);
      return {};
    }
    Node& node = found->second;
    node.data = one.data;
    ++node.stat.version;
    node.stat.mzxid = zxid;
    node.stat.mtime = now;
    if (node.ttl >= 0) node.quiet = log_time;
    made.push_back({zxid, EventType::node_data_changed, one.path});
    return {Error::ok, {}, stat(one.path)};
  }

  [[nodiscard]] bool forbids(const std::string& path, std::int32_t wanted) const {
    const auto found = nodes.find(path);
    return found != nodes.end() && (found->second.permissions & wanted) == 0;
  }

  // No watch is told of it.
  Outcome set_acl(const Operation& one) {
    const auto found = nodes.find(one.path);
    if (found == nodes.end()) return {Error::no_node};
    if (forbids(one.path, permission::admin)) return {Error::no_auth};
    Node& node = found->second;
    if (one.version != -1 && one.version != node.stat.aversion) return {Error::bad_version};
    ++node.stat.aversion;
    node.permissions = one.permissions;
    return {Error::ok, {}, stat(one.path)};
  }

  Outcome create(const Operation& one, std::int64_t session, std::vector<Change>& made) {
    const auto above = nodes.find(parent(one.path));
    if (above == nodes.end()) return {Error::no_node};
    if (forbids(above->first, permission::create)) return {Error::no_auth};
    std::string path = one.path;
    // What was created there is what is there, and half of all that changed besides.
    const auto there = static_cast<int>(children(above->first).size());
    if (one.flags == 2 || one.flags == 3 || one.flags == 6)
      path += fmt::format("{:010}", (above->second.changes + there) / 2);
    if (nodes.contains(path)) return {Error::node_exists};
    if (above->second.stat.ephemeral_owner != 0) return {Error::no_children_for_ephemerals};
    ++above->second.changes;
    above->second.stat.pzxid = zxid;
    Node node{.data = one.data,
              .stat = {.czxid = zxid, .mzxid = zxid, .ctime = now, .mtime = now, .pzxid = zxid}};
    if (one.flags == 1 || one.flags == 3) node.stat.ephemeral_owner = session;
    node.container = one.type == OpCode::create_container;
    if (one.type == OpCode::create_ttl) {
      node.ttl = one.ttl;
      node.quiet = log_time;
    }
    nodes[path] = node;
    made.push_back({zxid, EventType::node_created, path});
    made.push_back({zxid, EventType::node_children_changed, parent(path)});
    return {Error::ok, path, stat(path)};
  }

  void remove(const std::string& path, std::vector<Change>& made) {
    nodes.erase(path);
    Node& above = nodes.at(parent(path));
    ++above.changes;
    above.stat.pzxid = zxid;
    if (above.container) above.quiet = log_time;
    made.push_back({zxid, EventType::node_deleted, path});
    made.push_back({zxid, EventType::node_children_changed, parent(path)});
  }
  void remove(const std::string& path) {
    std::vector<Change> made;
    remove(path, made);
    tell(made);
  }

  void tell(const std::vector<Change>& made) {
    for (const Change& change : made) {
      changes.push_back(change);
      tell(change.type, change.path);
    }
  }

  void tell(EventType type, const std::string& path) {
    std::set<int> clients;
    const bool of_children = type == EventType::node_children_changed;
    std::erase_if(watches, [&](const auto& watch) {
      const auto& [at, client, way] = watch;
      const bool here = at == path;
      const bool below = at == "/" || path.starts_with(at + "/");
      bool hit = here;
      if (way == Way::recursive) hit = !of_children && (here || below);
      if (way == Way::children) hit = here && (of_children || type == EventType::node_deleted);
      if (way == Way::data) hit = here && !of_children;
      if (hit) clients.insert(client);
      return hit && (way == Way::data || way == Way::children);
    });
    for (const int client : clients)
      told[client].push_back(fmt::format("{} {}", static_cast<int>(type), path));
  }
};

}  // namespace quorate::models::znode::reference
