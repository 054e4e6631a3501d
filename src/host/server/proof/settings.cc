#include "server/proof/settings.h"

#include "crypto/key.h"
#include "replica/certifier.h"
#include "runtime/keys.h"
#include "server/proof/outcomes.h"

namespace quorate::server {

std::expected<replica::Verifiable, std::string> verifiable_settings(const Config& node,
                                                                    const Keyspace& keyspace) {
  auto key = runtime::own_key(node.data);
  if (!key) return std::unexpected(key.error());
  return replica::Verifiable{.wanted = keyspace.verifiable,
                             .name = keyspace.name,
                             .keep = keyspace.verifiable_keep,
                             .secret = crypto::random_seed(),
                             .key = std::make_shared<const crypto::Key>(*std::move(key)),
                             .outcome = outcomes_of(keyspace.model)};
}

std::string verifiable_log_in_use(runtime::Node& node) {
  for (const auto* each : node.keyspaces()) {
    if (node.keyspace(each->name())->replica().certifier().log().rows() != 0)
      return "a verifiable log in keyspace '" + each->name() + "'";
    for (const std::string& used : node.keyspace(each->name())->replica().relies_on()) {
      if (used == replica::learners_ability || used == replica::resting_ability)
        return used + " in keyspace '" + each->name() + "'";
    }
  }
  return {};
}

}  // namespace quorate::server
