// `quorate ledger stake | vote | unstake | withdraw`: calls of the contract that holds a chain's stakes.
#include <memory>

#include <fmt/format.h>

#include "ethereum/ledger/stakes.h"
#include "ethereum/verbs/nodes.h"

namespace quorate::cli::ledgers {
namespace {

struct Staking {
  Signer signer;
  std::string ether = "0";
  std::string candidate;
  bool elsewhere = false;
};

// Elsewhere that address is an empty account, which would take the ether.
ledger::Holder holder_at(Agents& nodes, const Address& account) {
  rpc::Object call;
  call.data("to", ledger::stakes_address().view()).data("data", ledger::Holder::question(account));
  const std::string answer = ask_data(nodes, "eth_call", call.end());
  if (answer.empty())
    throw Failure{kError, "This ledger has no stakes: only chains of stake and of delegates have"};
  return ledger::Holder::of(answer);
}

// A validator that never votes counts against every quorum, and nothing but a quorum can remove it.
void check_that_a_node_has(Agents& nodes, const Address& account) {
  for (std::size_t i = 0; i < nodes.size(); ++i, nodes.next()) {
    const auto status = ask_node(nodes, "quorate_status");
    const rpc::Given has =
        rpc::Given(status ? &*status : nullptr, "the status").field("chain").field("account");
    if (has && has.address() == account) return;
  }
  throw Failure{
      kError, fmt::format("None of these nodes has the key of {}, and a silent validator can stop finality. "
                          "Start its node first, and name it in --endpoints; or add --node-elsewhere",
                          rpc::checksummed(account))};
}

std::string holding(const ledger::Holder& holder, const Address& account) {
  std::string text = fmt::format("{} has {} at stake", rpc::checksummed(account), in_ether(holder.stake));
  if (holder.stake && holder.choice != account) text += ", for " + rpc::checksummed(holder.choice);
  if (!holder.leaving) return text + "\n";
  const auto now = static_cast<std::uint64_t>(std::chrono::system_clock::now().time_since_epoch() / 1s);
  return text + fmt::format("; 'quorate ledger withdraw' pays out {} in {} s at the earliest\n",
                            in_ether(holder.leaving), holder.free_at - std::min(holder.free_at, now));
}

int call_stakes(const Command& command, const Staking& asked, const std::string& data, const Word& value,
                bool validates = false) {
  const auto key = asked.signer.key();
  Agents nodes(command, "", "ethereum");
  if (!holder_at(nodes, key.address()).stands && validates && !asked.elsewhere)
    check_that_a_node_has(nodes, key.address());
  const int code =
      transact(nodes, key, {.to = ledger::stakes_address(), .value = value, .data = Bytes::copy(data)},
               command.format());
  if (command.format() != Format::json) print(holding(holder_at(nodes, key.address()), key.address()));
  return code;
}

}  // namespace

void add_staking(Command& command) {
  using ledger::call_of;
  const auto asked = std::make_shared<Staking>();
  const auto verb = [&](const char* name, const char* summary, Command::Action action) -> CLI::App& {
    CLI::App& made = command.sub(name, summary, with_plain_failures(std::move(action)));
    asked->signer.add_to(made);
    return made;
  };
  auto& stake = verb("stake", "Become a validator, or a candidate for the delegates; or add to the stake.",
                     [&command, asked] {
                       return call_stakes(command, *asked, call_of("stake()"), wei_in(asked->ether), true);
                     });
  stake.add_option("ether", asked->ether, "the amount to add, such as 32")->required();
  stake.add_flag("--node-elsewhere", asked->elsewhere,
                 "the node with this key runs, and is not among the endpoints");

  auto& vote =
      verb("vote", "Give the account's whole stake to a candidate for the delegates.", [&command, asked] {
        const Word candidate = address_in(asked->candidate, "The candidate").word();
        return call_stakes(command, *asked, call_of("vote(address)", {candidate}), wei_in(asked->ether));
      });
  vote.add_option("candidate", asked->candidate, "its address")->required();
  vote.add_option("ether", asked->ether, "the amount to add to the stake (0)");

  auto& unstake =
      verb("unstake", "Take ether out of the stake. It is free after the unbonding time.", [&command, asked] {
        return call_stakes(command, *asked, call_of("unstake(uint256)", {wei_in(asked->ether)}), {});
      });
  unstake.add_option("ether", asked->ether, "the amount")->required();

  verb("withdraw", "Pay out what has left the stake.",
       [&command, asked] { return call_stakes(command, *asked, call_of("withdraw()"), {}); });
}

}  // namespace quorate::cli::ledgers
