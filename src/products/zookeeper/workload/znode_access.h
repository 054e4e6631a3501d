// Identities and access lists in ZooKeeper's tree: what clients draw, and naively what a list grants.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/rng.h"
#include "zookeeper/model/jute.h"
#include "zookeeper/model/random_requests.h"
#include "zookeeper/model/znode_model.h"

namespace quorate::sim::znode_access {

using Identities = std::vector<models::znode::Identity>;
using List = std::vector<models::znode::Acl>;

// A watch tells nothing of a node that its client may not read. So only this node may forbid reading, and
// nothing of it changes but its list.
inline constexpr const char* secret_path = "/secret";
inline constexpr const char* servers_path = "/zookeeper/config";

inline List anyone_may(std::int32_t permissions) { return {{permissions, {"world", "anyone"}}}; }

// Networks in lists are all of the form a.b.c.0/24.
inline std::int32_t granted(const List& list, const Identities& identities) {
  std::int32_t sum = 0;
  for (const auto& [permissions, listed] : list) {
    if (listed.scheme == "world") sum |= permissions;
    for (const auto& who : identities) {
      if (who.scheme == "super") return models::znode::permission::all;
      const bool near = who.scheme == "ip" && listed.id == who.id.substr(0, who.id.rfind('.')) + ".0/24";
      if (near || who == listed) sum |= permissions;
    }
  }
  return sum;
}

// The scheme "auth" stands for what the client has proven. None: it has proven nothing.
inline std::optional<List> accepted(const List& wanted, const Identities& identities) {
  List list;
  for (const auto& entry : wanted) {
    const std::size_t before = list.size();
    if (entry.identity.scheme != "auth") list.push_back(entry);
    for (const auto& who : identities) {
      if (entry.identity.scheme == "auth" && who.scheme == "digest") list.push_back({entry.permissions, who});
    }
    if (list.size() == before) return std::nullopt;
  }
  return list;
}

inline models::znode::Identity draw_user(Rng& rng) {
  return {"digest", rng.chance(0.5) ? "u0:hash" : "u1:hash"};
}

inline Identities draw_identities(Rng& rng) {
  Identities all{{"ip", rng.chance(0.5) ? "10.0.0.7" : "10.0.1.7"}};
  if (rng.chance(0.7)) all.push_back(draw_user(rng));
  if (rng.chance(0.25)) all.push_back(models::znode::super_identity());
  return all;
}

inline List draw_list(Rng& rng, std::int32_t for_anyone) {
  const auto some = [&rng] {
    return static_cast<std::int32_t>(rng.below(models::znode::permission::all + 1));
  };
  List list = anyone_may(rng.chance(0.5) ? for_anyone : for_anyone | some());
  if (rng.chance(0.5)) list.push_back({some(), {"ip", "10.0.0.0/24"}});
  if (rng.chance(0.3)) list.push_back({models::znode::permission::all, {"auth", ""}});
  const std::int32_t permissions = rng.chance(0.5) ? models::znode::permission::all : some();
  list.push_back({permissions, draw_user(rng)});
  return list;
}

// A request that sets a list, or the servers. `version`: that of the servers now.
inline models::znode::OpCode draw_request(Rng& rng, std::int64_t version, std::string& out) {
  namespace zk = models::znode;
  const std::uint64_t choice = rng.below(100);
  if (choice < 20) {
    const std::string servers = rng.chance(0.1) ? "" : "server." + std::to_string(rng.below(2));
    const std::int64_t expected = rng.chance(0.5) ? -1 : version + (rng.chance(0.3) ? 1 : 0);
    zk::jute::encode_to(out, zk::ReconfigRequest{{}, {}, servers, expected});
    return zk::OpCode::reconfig;
  }
  if (choice < 30) {
    zk::jute::encode_to(out, zk::CreateRequest{secret_path, "x", anyone_may(zk::permission::all), 0});
    return zk::OpCode::create;
  }
  const std::string path = choice < 45 ? secret_path : zk::reference::draw_path(rng);
  const List list = draw_list(rng, choice < 45 ? 0 : zk::permission::read);
  if (choice < 70) {
    zk::jute::encode_to(out, zk::SetAclRequest{path, list, -1});
    return zk::OpCode::set_acl;
  }
  zk::jute::encode_to(out, zk::CreateRequest{path, "x", list, static_cast<std::int32_t>(rng.below(4))});
  return zk::OpCode::create;
}

}  // namespace quorate::sim::znode_access
