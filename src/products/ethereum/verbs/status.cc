// `quorate ledger status`.
#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "ethereum/verbs/nodes.h"

namespace quorate::cli::ledgers {
namespace {

std::string role_in_log(const rpc::Given& log) {
  const rpc::Given leader = log.field("leader");
  const char* role = !leader ? "no leader" : leader.is(log.field("self").text()) ? "leader" : "follower";
  return fmt::format("{} {} of {}", log.field("protocol").text(), role, log.field("members").size());
}

std::string role_on_chain(const rpc::Given& chain) {
  const rpc::Given account = chain.field("account");
  return fmt::format("{} {}, hears {} of {}", chain.field("protocol").text(),
                     account ? "for " + rpc::checksummed(account.address()).substr(0, 10) : "follower",
                     chain.field("heard").number(), chain.field("members").number());
}

std::string status_line(const rpc::Given& status) {
  const rpc::Given chain = status.field("chain");
  const std::string role = chain ? role_on_chain(chain) : role_in_log(status.field("log"));
  if (const rpc::Given obstacle = status.field("obstacle")) return role + ", " + std::string(obstacle.text());
  const std::uint64_t block = status.field("block").number();
  std::string more = chain ? fmt::format(" + {} not final", chain.field("height").number() - block) : "";
  if (const rpc::Given difficulty = chain.field("difficulty"))
    more += ", difficulty " + rpc::decimal(difficulty.word());
  if (const std::uint64_t earliest = chain.field("earliest").number_or(0))
    more += fmt::format(", pruned below {}", earliest);
  return fmt::format("{}, chain {}, block {} {}{}, pool {} + {} waiting", role,
                     status.field("chainId").number(), block, status.field("hash").text().substr(0, 10), more,
                     status.field("pending").number(), status.field("queued").number());
}

std::string validator_lines(const rpc::Given& all) {
  std::string lines;
  for (std::size_t i = 0; i < all.size(); ++i) {
    const std::uint64_t missed = all[i].field("missed").number_or(0);
    lines += fmt::format(
        "{}{}  {:9}  {}{}\n", i == 0 ? "\n" : "", rpc::checksummed(all[i].field("address").address()),
        all[i].field("producing").flag() ? "producing" : "waiting", in_ether(all[i].field("stake").word()),
        missed == 0 ? "" : fmt::format(", has missed {} turn{}", missed, missed == 1 ? "" : "s"));
  }
  return lines;
}

// Finality takes up to two rounds of the producers. This is twice that, and more.
std::string word_of_a_stall(const rpc::Given& status) {
  const rpc::Given chain = status.field("chain");
  const std::size_t validators = chain.field("validators").size();
  if (validators == 0 ||
      chain.field("height").number() < status.field("block").number() + 24 + 4 * validators)
    return {};
  return "\nNothing becomes final. Start the validators that are down. If they are gone for good, name them "
         "in\n"
         "config.quorate.dismissals of genesis.json (docs/guide/chains.md).\n";
}

int show_ledger(Agents nodes, Format format) {
  int code = kOk;
  boost::json::array all;
  std::string validators;
  for (std::size_t i = 0; i < nodes.size(); ++i, nodes.next()) {
    const auto answer = ask_node(nodes, "quorate_status");
    const rpc::Given status(answer ? &*answer : nullptr, "the status");
    if (!answer || status.field("obstacle")) code = kError;
    if (!answer) {
      print_error(answer.error());
      continue;
    }
    all.push_back(boost::json::object{{"endpoint", nodes.current()}, {"status", *answer}});
    if (format != Format::json)
      print(fmt::format("{}  {}\n", nodes.current(), printable(status_line(status))));
    if (validators.empty())
      validators = validator_lines(status.field("chain").field("validators")) + word_of_a_stall(status);
  }
  print(format == Format::json ? boost::json::serialize(all) + "\n" : validators);
  return code;
}

}  // namespace

void add_status(Command& command) {
  command.sub(
      "status", "Show each node's role, latest block and pool, and a chain's validators.",
      with_plain_failures([&command] { return show_ledger({command, "", "ethereum"}, command.format()); }));
}

}  // namespace quorate::cli::ledgers
