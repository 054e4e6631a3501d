// What the verbs of `quorate ledger` share: the nodes of a ledger, amounts, accounts, and a transaction's
// way.
#pragma once

#include <expected>
#include <string>

#include <boost/json/value.hpp>

#include "consul/verbs/agents.h"
#include "ethereum/api/given.h"
#include "ethereum/model/transaction.h"

namespace quorate::cli::ledgers {

namespace rpc = api::ethereum;
using rpc::Address;
using rpc::Word;

// The error tells that this node did not answer, or could not. A refusal throws a Failure.
[[nodiscard]] std::expected<boost::json::value, std::string> ask_node(const Agents& nodes, const char* method,
                                                                      const std::string& params = {});
// Of what may be asked twice: the next node is tried after any failure.
boost::json::value ask(Agents& nodes, const char* method, const std::string& params = {});
[[nodiscard]] Word ask_number(Agents& nodes, const char* method, const std::string& params = {});
[[nodiscard]] std::string ask_data(Agents& nodes, const char* method, const std::string& params);

[[nodiscard]] Word wei_in(const std::string& ether);
[[nodiscard]] std::string in_ether(const Word& wei);
[[nodiscard]] Address address_in(const std::string& text, const std::string& what);

struct Signer {
  std::string key_file;
  int development_account = -1;

  void add_to(CLI::App& verb);
  [[nodiscard]] models::ethereum::SecretKey key() const;
};

// Fills in the chain, the nonce and the gas, sends it, and waits until it is final. Gives the exit code.
int transact(Agents& nodes, const models::ethereum::SecretKey& key, models::ethereum::Transaction transaction,
             Format format);

[[nodiscard]] Command::Action with_plain_failures(Command::Action action);

// The verbs. Each defines itself in `command`.
void add_status(Command& command);
void add_staking(Command& command);
void add_swap(Command& command);

}  // namespace quorate::cli::ledgers
