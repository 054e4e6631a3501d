#include "cli/ledger/ledger.h"

#include <algorithm>
#include <fstream>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "api/ethereum/given.h"
#include "cli/service/agents.h"
#include "models/ethereum/genesis.h"

namespace quorate::cli {
namespace {

namespace rpc = api::ethereum;
using rpc::Word;

// The error tells that this node did not answer, or could not. A refusal ends the verb.
std::expected<boost::json::value, std::string> ask_node(const Agents& nodes, const char* method,
                                                        const std::string& params) {
  const auto answer = nodes.ask_current(
      {.method = "POST",
       .target = "/",
       .body = fmt::format(R"({{"jsonrpc":"2.0","id":1,"method":"{}","params":[{}]}})", method, params),
       .wait = 6s});
  if (!answer) return std::unexpected(answer.error().why);
  if (answer->status != 200) return std::unexpected(nodes.refusal(*answer).text);
  boost::json::error_code unreadable;
  const auto body = boost::json::parse(answer->body, unreadable);
  if (body.is_object() && body.get_object().contains("result")) return body.at("result");
  if (!body.is_object() || !body.get_object().contains("error"))
    return std::unexpected(nodes.current() + " does not speak JSON-RPC");
  const rpc::Given error(&body.at("error"), "the node's error");
  const std::string why = printable(error.field("message").text());
  if (body.at("error").at("code") == static_cast<int>(rpc::Error::unavailable))
    return std::unexpected(nodes.current() + ": " + why);
  throw Failure{kError, why};
}

// Each of these may be asked twice, so the next node is tried after any failure.
boost::json::value ask_ledger(Agents& nodes, const char* method, const std::string& params = {}) {
  std::string reasons;
  for (std::size_t tried = 0; tried < nodes.size(); ++tried, nodes.next()) {
    auto result = ask_node(nodes, method, params);
    if (result) return std::move(*result);
    reasons += "\n  " + result.error();
  }
  throw Failure{kError, "No node answers. 'quorate dev --model ethereum' starts some." + reasons};
}

std::string status_line(const boost::json::value& result) {
  const rpc::Given status(&result, "the status"), log = status.field("log");
  const rpc::Given leader = log.field("leader");
  const char* role = !leader ? "no leader" : leader.is(log.field("self").text()) ? "leader" : "follower";
  const std::string head =
      fmt::format("{} {} of {}", log.field("protocol").text(), role, log.field("members").size());
  if (const rpc::Given obstacle = status.field("obstacle"))
    return printable(head + ", " + std::string(obstacle.text()));
  return printable(fmt::format("{}, chain {}, block {} {}, pool {} + {} waiting", head,
                               status.field("chainId").number(), status.field("block").number(),
                               status.field("hash").text().substr(0, 10), status.field("pending").number(),
                               status.field("queued").number()));
}

int show_ledger(Agents nodes, Format format) {
  int code = kOk;
  boost::json::array all;
  for (std::size_t i = 0; i < nodes.size(); ++i, nodes.next()) {
    const auto status = ask_node(nodes, "quorate_status", "");
    if (!status || rpc::Given(&*status, "the status").field("obstacle")) code = kError;
    if (!status) print_error(status.error());
    if (status) all.push_back(boost::json::object{{"endpoint", nodes.current()}, {"status", *status}});
    if (status && format != Format::json)
      print(fmt::format("{}  {}\n", nodes.current(), status_line(*status)));
  }
  if (format == Format::json) print(boost::json::serialize(all) + "\n");
  return code;
}

struct Payment {
  std::string to;
  std::string ether;
  std::string key_file;
  int development_account = -1;
};

Word wei_in(const std::string& ether) {
  constexpr std::size_t decimals = 18;
  const std::size_t point = std::min(ether.find('.'), ether.size());
  std::string digits = ether.substr(0, point) + ether.substr(std::min(point + 1, ether.size()));
  const std::size_t behind = digits.size() - point;
  const bool plain =
      !digits.empty() && behind <= decimals && digits.find_first_not_of("0123456789") == std::string::npos;
  const auto wei = plain ? rpc::parse_quantity(digits.append(decimals - behind, '0')) : std::nullopt;
  if (!wei) throw Failure{kBadArguments, "The amount must be ether with up to 18 decimals, such as 1.5"};
  return *wei;
}

rpc::Address recipient_in(const std::string& text) {
  const auto address = rpc::parse_fixed<rpc::Address>(text);
  if (!address)
    throw Failure{kBadArguments, "The recipient must be an address: 0x and 40 hexadecimal digits"};
  const bool mixed =
      text.find_first_of("abcdef") != std::string::npos && text.find_first_of("ABCDEF") != std::string::npos;
  if (mixed && !text.ends_with(rpc::checksummed(*address).substr(2)))
    throw Failure{kBadArguments, "The recipient has a wrong checksum (EIP-55): look for a typing error"};
  return *address;
}

models::ethereum::SecretKey key_of(const Payment& payment) {
  if (payment.development_account >= 0)
    return models::ethereum::development_keys().at(static_cast<std::size_t>(payment.development_account));
  if (payment.key_file.empty())
    throw Failure{kBadArguments, "Name the sender with --key-file or --development-account"};
  std::ifstream file(payment.key_file);
  std::string text;
  if (!(file >> text)) throw Failure{kIo, payment.key_file + ": cannot be read"};
  const auto secret = rpc::parse_fixed<rpc::Hash>(text.starts_with("\xef\xbb\xbf") ? text.substr(3) : text);
  const auto key = secret ? models::ethereum::SecretKey::of(*secret) : std::nullopt;
  if (!key)
    throw Failure{kInvalidInput, payment.key_file + ": must hold a private key as 64 hexadecimal digits"};
  return *key;
}

int pay(Agents nodes, const Payment& payment, Format format) {
  models::ethereum::Transaction transaction{.to = recipient_in(payment.to), .value = wei_in(payment.ether)};
  const auto key = key_of(payment);
  const auto number = [&nodes](const char* method, const std::string& params = {}) {
    const auto result = ask_ledger(nodes, method, params);
    return rpc::Given(&result, method).word();
  };
  const std::string from = rpc::json_data(key.address().view());
  transaction.chain_id = number("eth_chainId").low();
  transaction.fee_cap = number("eth_gasPrice");
  transaction.nonce = number("eth_getTransactionCount", from + ",\"pending\"").low();
  rpc::Object call;
  call.json("from", from).data("to", transaction.to->view()).quantity("value", transaction.value);
  transaction.gas = number("eth_estimateGas", call.end()).low();
  transaction = signed_by(key, transaction);
  const std::string hash = rpc::hex_data(transaction.hash.view());
  boost::json::value receipt;
  try {
    ask_ledger(nodes, "eth_sendRawTransaction", rpc::json_data(transaction.raw.view()));
    receipt = ask_ledger(nodes, "eth_getTransactionReceipt", rpc::json_text(hash));
  } catch (Failure& failure) {
    failure.text += "\nBefore you send again, look whether a block has " + hash;
    throw;
  }
  const rpc::Given told(&receipt, "the receipt");
  if (!told) throw Failure{kError, hash + " waits in the node's pool for an earlier nonce"};
  const bool paid = told.field("status").number() == 1;
  print(format == Format::json ? boost::json::serialize(receipt) + "\n"
                               : fmt::format("{} {} in block {}\n", hash, paid ? "is final" : "has failed",
                                             told.field("blockNumber").number()));
  return paid ? kOk : kError;
}

Command::Action with_plain_failures(Command::Action action) {
  return [action = std::move(action)] {
    try {
      return action();
    } catch (const rpc::Error& error) {
      throw Failure{kError, "The node's answer is not as Quorate's: " + error.message};
    }
  };
}

}  // namespace

int ledger_verb(std::vector<std::string> args) {
  Command command("ledger", "A keyspace with Ethereum's model: status, send.",
                  R"(EXAMPLES
  quorate ledger status                  each node's role, latest block and pool
  quorate ledger send --key-file alice.key 0x70997970C51812dc3A010C7d01b50e0d17dc79C8 1.5

Without --endpoints: the local cluster of 'quorate dev --model ethereum', else 127.0.0.1:8545.)");
  command.sub("status", "Show each node's role, latest block and pool.",
              with_plain_failures([&] { return show_ledger({command, "", "ethereum"}, command.format()); }));
  Payment payment;
  auto& send = command.sub("send", "Send ether, and wait until that is final.", with_plain_failures([&] {
                             return pay({command, "", "ethereum"}, payment, command.format());
                           }));
  send.add_option("to", payment.to, "the recipient's address")->required();
  send.add_option("ether", payment.ether, "the amount, such as 1.5")->required();
  auto* file =
      send.add_option("--key-file", payment.key_file, "holds the sender's private key, in hexadecimal")
          ->type_name("FILE");
  send.add_option("--development-account", payment.development_account,
                  "send from this account of 'quorate dev'")
      ->check(CLI::Range(0, 3))
      ->type_name("N")
      ->excludes(file);
  return command.run(std::move(args));
}

}  // namespace quorate::cli
