#include "server/logless.h"

#include <algorithm>

#include "ethereum/ledger/merge.h"
#include "ethereum/service/chain_keyspace.h"
#include "redis/ring/charter.h"
#include "redis/ring/merge.h"
#include "redis/service/gossip_keyspace.h"
#include "registry/registry.h"

namespace quorate::server {
namespace {

Logless chain_named(const char* name, std::size_t nodes) {
  return {.name = name,
          .model = "ethereum",
          .nodes = nodes,
          .backup = &chain_backup,
          .group = &chain_group,
          .serve = &serve_chain,
          .merge = &ledger::merge_copies,
          .go_on_alone = &go_on_alone_with_chain};
}

}  // namespace

std::span<const Logless> logless_protocols() {
  static const std::vector<Logless> all = {
      // One line for each.
      {"gossip", "redis", 3, &gossip_backup, &gossip_group, &serve_gossip, &eventual::make_charter_model,
       &eventual::merge_copies},
      chain_named("pow", 3),
      chain_named("pos", 4),
      chain_named("dpos", 4),
  };
  return all;
}

const Logless* find_logless(std::string_view name) {
  const auto all = logless_protocols();
  const auto found = std::ranges::find(all, name, &Logless::name);
  return found == all.end() ? nullptr : &*found;
}

bool stands_alone(const Keyspace& keyspace) {
  const Logless* logless = find_logless(keyspace.protocol);
  return logless != nullptr && logless->members == nullptr;
}

std::vector<std::string> protocol_names() {
  std::vector<std::string> names;
  for (const auto& protocol : registry::served()) names.emplace_back(protocol.name);
  for (const auto& protocol : logless_protocols()) names.emplace_back(protocol.name);
  return names;
}

}  // namespace quorate::server
