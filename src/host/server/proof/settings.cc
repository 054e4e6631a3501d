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

}  // namespace quorate::server
