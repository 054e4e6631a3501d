// Requests drawn at random, of few paths so that they meet.
#pragma once

#include <string>
#include <vector>

#include <fmt/format.h>

#include "core/rng.h"
#include "zookeeper/model/jute.h"
#include "zookeeper/model/protocol.h"

namespace quorate::models::znode::reference {

inline std::string draw_path(Rng& rng) {
  std::string path;
  for (std::uint64_t depth = rng.between(1, 3); depth != 0; --depth) path += fmt::format("/{}", rng.below(3));
  return path;
}

// Appends the record of one that changes something, and gives its type.
inline OpCode draw_change(Rng& rng, std::string& out) {
  const std::vector<Acl> open{{permission::all, {"world", "anyone"}}};
  const std::string path = draw_path(rng);
  const std::string data(rng.below(5), 'x');
  const std::int32_t version = rng.chance(0.3) ? static_cast<std::int32_t>(rng.below(3)) : -1;
  const std::uint64_t choice = rng.below(100);
  if (choice < 25) {
    jute::encode_to(out, CreateRequest{path, data, open, static_cast<std::int32_t>(rng.below(4))});
    return OpCode::create2;
  }
  if (choice < 40) {
    jute::encode_to(out, CreateRequest{path, data, open, static_cast<std::int32_t>(CreateMode::container)});
    return OpCode::create_container;
  }
  if (choice < 50) {
    const auto flags = static_cast<std::int32_t>(rng.between(5, 6));
    jute::encode_to(
        out, CreateTtlRequest{path, data, open, flags, static_cast<std::int64_t>(rng.between(1, 3000))});
    return OpCode::create_ttl;
  }
  if (choice < 70) {
    jute::encode_to(out, SetDataRequest{rng.chance(0.1) ? "/" : path, data, version});
    return OpCode::set_data;
  }
  jute::encode_to(out, PathAndVersionRequest{path, version});
  return choice < 90 ? OpCode::delete_node : OpCode::check;
}

// Anyone may go on to read the node, and to change its list again.
inline OpCode draw_access(Rng& rng, std::string& out) {
  const std::string path = draw_path(rng);
  const std::int32_t version = rng.chance(0.3) ? static_cast<std::int32_t>(rng.below(2)) : -1;
  std::int32_t permissions = permission::all;
  for (const std::int32_t one : {permission::write, permission::create, permission::remove}) {
    if (rng.chance(0.25)) permissions &= ~one;
  }
  jute::encode_to(out, SetAclRequest{path, {{permissions, {"world", "anyone"}}}, version});
  return OpCode::set_acl;
}

inline OpCode draw_request(Rng& rng, std::string& out) {
  if (rng.chance(0.8)) return draw_change(rng, out);
  for (std::uint64_t left = rng.between(2, 5); left != 0; --left) {
    std::string one;
    const OpCode type = draw_change(rng, one);
    jute::encode_to(out, MultiHeader{type, false, -1});
    out += one;
  }
  jute::encode_to(out, MultiHeader{OpCode::error, true, -1});
  return OpCode::multi;
}

}  // namespace quorate::models::znode::reference
