#include "ethereum/verbs/ledger.h"

#include "ethereum/verbs/nodes.h"

namespace quorate::cli {

int ledger_verb(std::vector<std::string> args) {
  Command command("ledger", "A keyspace with Ethereum's model: status, send, stakes, swaps.",
                  R"(EXAMPLES
  quorate ledger status                  each node's role, latest block and pool
  quorate ledger send --key-file alice.key 0x70997970C51812dc3A010C7d01b50e0d17dc79C8 1.5
  quorate ledger stake --key-file validator.key 32
  quorate ledger vote --key-file alice.key 0x70997970C51812dc3A010C7d01b50e0d17dc79C8 100

Without --endpoints: the local cluster of 'quorate dev --model ethereum', else 127.0.0.1:8545.)");
  ledgers::add_status(command);
  ledgers::Signer signer;
  std::string to, ether;
  auto& send =
      command.sub("send", "Send ether, and wait until that is final.", ledgers::with_plain_failures([&] {
                    const models::ethereum::Transaction payment{
                        .to = ledgers::address_in(to, "The recipient"), .value = ledgers::wei_in(ether)};
                    const auto key = signer.key();
                    Agents nodes(command, "", "ethereum");
                    return ledgers::transact(nodes, key, payment, command.format());
                  }));
  send.add_option("to", to, "the recipient's address")->required();
  send.add_option("ether", ether, "the amount, such as 1.5")->required();
  signer.add_to(send);
  ledgers::add_staking(command);
  ledgers::add_swap(command);
  return command.run(std::move(args));
}

}  // namespace quorate::cli
