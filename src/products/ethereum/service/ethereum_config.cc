#include "ethereum/service/ethereum_config.h"

#include "config/config.h"
#include "config/declared_settings.h"
#include "config/section.h"

namespace quorate::server {
namespace {

void copy_admin_token(const Keyspace& from, Keyspace& to) {
  Ethereum ethereum = *to.ethereum;
  ethereum.admin_token = from.ethereum->admin_token;
  to.ethereum = std::make_shared<const Ethereum>(std::move(ethereum));
}

}  // namespace

ModelSettings ethereum_settings() {
  return {"ethereum", with_http2_settings({max_request_bytes_setting,
                                           {"ethereum", Applies::restart},
                                           {"ethereum.admin_token", Applies::reconnect, &copy_admin_token}})};
}

std::shared_ptr<const Ethereum> read_ethereum(Section& section, const Keyspace& keyspace) {
  auto table = section.table("ethereum");
  if (keyspace.model != "ethereum") return nullptr;
  if (const auto* node = section.raw().get("max_request_bytes");
      node != nullptr && keyspace.max_request_bytes < 1U << 20U)
    section.fail(*node, "max_request_bytes",
                 "must be 1 MiB or more for a ledger: it bounds blocks and the genesis");
  auto ethereum = std::make_shared<Ethereum>();
  if (!table) return ethereum;
  ethereum->genesis = table->file("genesis");
  ethereum->development = table->flag("development", false);
  if (ethereum->development && !ethereum->genesis.empty())
    table->fail(*table->find("development"), "development",
                "has a genesis of its own; remove one of the two");
  ethereum->admin_token = table->text("admin_token", "");
  ethereum->client_token = table->text("client_token", "");
  ethereum->key_file = table->file("key_file");
  ethereum->miner = table->text("miner", "");
  ethereum->hash_rate = table->number("hash_rate", 0, 1, 10'000'000);
  ethereum->keep_blocks = table->number("keep_blocks", 0, 1, INT64_MAX);
  table->finish();
  return ethereum;
}

}  // namespace quorate::server
