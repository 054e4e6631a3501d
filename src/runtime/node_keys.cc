// Which key a peer must prove. Only members of Byzantine keyspaces are held to one: the others may run
// release 0.1, which has no keys.
#include <algorithm>

#include <spdlog/spdlog.h>

#include "runtime/node.h"

namespace quorate::runtime {

std::optional<std::string> Node::wrong_key(NodeId peer, const std::string& key, bool dialled) {
  const bool bound = std::ranges::any_of(keyspaces_, [&](const auto& each) {
    return each.second->byzantine() && std::ranges::count(each.second->counting(), peer) != 0;
  });
  if (!bound) return std::nullopt;
  const std::string node = "node " + to_string(peer);
  if (key.empty()) return node + " has proven no key, and a Byzantine protocol needs one: upgrade it";
  if (keys_->of(peer).empty()) {
    if (auto read = keys_->read(); !read) return read.error();
  }
  const std::string known = keys_->of(peer);
  if (known == key) return std::nullopt;
  if (!known.empty())
    return node + " shows the key " + key_text(key) + ", and member.keys has " + key_text(known) + " for it";
  // Anybody can dial in a member's name. Only the member answers at its address.
  if (!dialled) return "the key of " + node + " is not known until it has been reached at its own address";
  keep_key(peer, key);
  return std::nullopt;
}

void Node::keep_key(NodeId member, const std::string& key) {
  if (keys_->of(member) == key) return;
  if (member == id())
    return halt("the members know this node by another key than node.key holds: restore that file");
  spdlog::info("peer {}: its key is {}", member.value, key_text(key));
  if (auto kept = keys_->keep(member, key); !kept) spdlog::error("{}", kept.error());
  links_unchecked_ = true;
}

}  // namespace quorate::runtime
