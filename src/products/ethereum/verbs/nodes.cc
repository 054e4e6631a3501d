#include "ethereum/verbs/nodes.h"

#include <algorithm>
#include <thread>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "ethereum/model/genesis.h"
#include "ethereum/service/chain_keyspace.h"

namespace quorate::cli::ledgers {
namespace {

constexpr std::size_t decimals = 18;

// Behind a log it is final when it was taken. On a chain it is sent again meanwhile: its node may end.
boost::json::value await_receipt(Agents& nodes, const models::ethereum::Transaction& transaction) {
  const auto status = ask(nodes, "quorate_status");
  const rpc::Given chain = rpc::Given(&status, "the status").field("chain");
  const std::chrono::milliseconds block(chain.field("blockMilliseconds").number_or(0));
  const auto blocks = static_cast<std::int64_t>(60 + 4 * chain.field("depth").number_or(0));
  const auto end = std::chrono::steady_clock::now() + (chain ? 60s + block * blocks : 0s);
  for (;;) {
    ask(nodes, "eth_sendRawTransaction", rpc::json_data(transaction.raw.view()));
    auto receipt = ask(nodes, "eth_getTransactionReceipt", rpc::json_data(transaction.hash.view()));
    if (!receipt.is_null()) return receipt;
    if (std::chrono::steady_clock::now() >= end) {
      throw Failure{
          kError, chain
                      ? "It is not final yet, and stays in the pool. 'quorate ledger status' shows the chain"
                      : "It waits in the node's pool for an earlier nonce"};
    }
    std::this_thread::sleep_for(std::clamp<Duration>(block / 2, 50ms, 1s));
  }
}

}  // namespace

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

boost::json::value ask(Agents& nodes, const char* method, const std::string& params) {
  std::string reasons;
  for (std::size_t tried = 0; tried < nodes.size(); ++tried, nodes.next()) {
    auto result = ask_node(nodes, method, params);
    if (result) return std::move(*result);
    reasons += "\n  " + result.error();
  }
  throw Failure{kError, "No node answers. 'quorate dev --model ethereum' starts some." + reasons};
}

Word ask_number(Agents& nodes, const char* method, const std::string& params) {
  const auto result = ask(nodes, method, params);
  return rpc::Given(&result, method).word();
}

std::string ask_data(Agents& nodes, const char* method, const std::string& params) {
  const auto result = ask(nodes, method, params);
  return rpc::Given(&result, method).data();
}

Word wei_in(const std::string& ether) {
  const std::size_t point = std::min(ether.find('.'), ether.size());
  std::string digits = ether.substr(0, point) + ether.substr(std::min(point + 1, ether.size()));
  const std::size_t behind = digits.size() - point;
  const bool plain =
      !digits.empty() && behind <= decimals && digits.find_first_not_of("0123456789") == std::string::npos;
  const auto wei = plain ? rpc::parse_quantity(digits.append(decimals - behind, '0')) : std::nullopt;
  if (!wei) throw Failure{kBadArguments, "The amount must be ether with up to 18 decimals, such as 1.5"};
  return *wei;
}

std::string in_ether(const Word& wei) {
  std::string digits = rpc::decimal(wei);
  digits.insert(0, decimals + 1 - std::min(digits.size(), decimals + 1), '0');
  digits.insert(digits.size() - decimals, ".");
  digits.erase(digits.find_last_not_of('0') + 1);
  if (digits.ends_with('.')) digits.pop_back();
  return digits + " ether";
}

Address address_in(const std::string& text, const std::string& what) {
  if (const auto address = rpc::parse_address(text)) return *address;
  throw Failure{kBadArguments, what + (rpc::parse_fixed<Address>(text)
                                           ? " has a wrong checksum (EIP-55): look for a typing error"
                                           : " must be an address: 0x and 40 hexadecimal digits")};
}

void Signer::add_to(CLI::App& verb) {
  auto* file = verb.add_option("--key-file", key_file, "holds the account's private key, in hexadecimal")
                   ->type_name("FILE");
  verb.add_option("--development-account", development_account, "use this account of 'quorate dev'")
      ->check(CLI::Range(0, 3))
      ->type_name("N")
      ->excludes(file);
}

models::ethereum::SecretKey Signer::key() const {
  if (development_account >= 0)
    return models::ethereum::development_keys().at(static_cast<std::size_t>(development_account));
  if (key_file.empty())
    throw Failure{kBadArguments, "Name the account with --key-file or --development-account"};
  const auto read = server::key_in(key_file);
  if (!read) throw Failure{read.error().ends_with("be read") ? kIo : kInvalidInput, read.error()};
  return *read;
}

int transact(Agents& nodes, const models::ethereum::SecretKey& key, models::ethereum::Transaction transaction,
             Format format) {
  const std::string from = rpc::json_data(key.address().view());
  transaction.chain_id = ask_number(nodes, "eth_chainId").low();
  transaction.fee_cap = ask_number(nodes, "eth_gasPrice");
  transaction.nonce = ask_number(nodes, "eth_getTransactionCount", from + ",\"pending\"").low();
  rpc::Object call;
  call.json("from", from).data("to", transaction.to->view()).quantity("value", transaction.value);
  transaction.gas =
      ask_number(nodes, "eth_estimateGas", call.data("data", transaction.data.view()).end()).low();
  if (!transaction.data.empty()) transaction.gas += 60'000;  // the stakes may change until it is executed
  transaction = signed_by(key, transaction);
  const std::string hash = rpc::hex_data(transaction.hash.view());
  boost::json::value receipt;
  try {
    receipt = await_receipt(nodes, transaction);
  } catch (Failure& failure) {
    failure.text += "\nBefore you send again, look whether a block has " + hash;
    throw;
  }
  const rpc::Given told(&receipt, "the receipt");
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

}  // namespace quorate::cli::ledgers
