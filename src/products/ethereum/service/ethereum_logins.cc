#include "ethereum/service/ethereum_logins.h"

#include "ethereum/service/ethereum_config.h"

namespace quorate::server {
namespace {

CurrentLogin current_ledger_login(const Keyspace& config, const models::Model& /*state*/) {
  return {!config.ethereum->client_token.empty() || !config.ethereum->admin_token.empty()};
}

NewLogin protect_ledger(const Keyspace& asked, const std::string& password, const CurrentLogin& /*of_pool*/) {
  if (!asked.ethereum->client_token.empty()) return {};
  return {.settings = {"ethereum.client_token='" + password + "'"},
          .how = "Clients send the password as \"Authorization: Bearer PASSWORD\"."};
}

}  // namespace

const Logins ethereum_logins{&current_ledger_login, &protect_ledger};

}  // namespace quorate::server
