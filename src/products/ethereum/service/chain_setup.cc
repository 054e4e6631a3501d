// What a configuration tells the node of a chain.
#include <algorithm>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <sstream>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "ethereum/ledger/merge.h"
#include "ethereum/ledger/participant.h"
#include "ethereum/service/chain_keyspace.h"
#include "ethereum/service/ethereum_config.h"
#include "ethereum/service/front.h"

namespace quorate::server {
namespace {

using ledger::Power;

// Each node has an account, mines slowly or validates. Those behind the funded ones have only their stake.
std::expected<ledger::Setup, std::string> for_development(const registry::Chain& chain, const Config& node) {
  constexpr std::uint64_t hash_rate = 2000, block_ms = 500;
  std::vector<models::ethereum::SecretKey> keys = models::ethereum::development_keys();
  while (keys.size() < node.members.size())
    keys.push_back(
        models::ethereum::SecretKey::of(models::ethereum::keccak(keys.back().secret().view())).value());
  models::ethereum::Genesis genesis = models::ethereum::development_genesis();
  models::ethereum::Terms& terms = genesis.terms.emplace(models::ethereum::Terms{.block_ms = block_ms});
  if (chain.power == Power::work) {
    genesis.header.difficulty = hash_rate * block_ms / 1000 * node.members.size();
    terms.depth = 8;
  } else {
    terms.unbonding_seconds = 30;
    for (std::size_t i = 0; i < node.members.size(); ++i)
      terms.validators[keys[i].address()] = models::ethereum::power(10, 18) * 32;
  }
  if (chain.power == Power::votes) {
    terms.seats = 4;
    terms.missed_turns = 10;
  }
  auto charter = ledger::Charter::of(chain, std::move(genesis));
  if (!charter) return std::unexpected(charter.error());
  ledger::Setup setup{*std::move(charter)};
  const auto place =
      static_cast<std::size_t>(std::distance(node.members.begin(), node.members.find(node.id)));
  if (place < node.members.size() && chain.power != Power::work) setup.key = keys[place];
  if (place < node.members.size() && chain.power == Power::work) setup.miner = keys[place].address();
  setup.hash_rate = hash_rate;
  return setup;
}

std::expected<ledger::Setup, std::string> of_genesis(const registry::Chain& chain, const std::string& path) {
  if (path.empty())
    return std::unexpected("a chain needs keyspace.ethereum.genesis, the same file at every node");
  auto genesis = genesis_in(path);
  if (!genesis) return std::unexpected(genesis.error());
  auto charter = ledger::Charter::of(chain, *std::move(genesis));
  if (!charter) return std::unexpected(one_line(path + ": " + charter.error()));
  return ledger::Setup{*std::move(charter)};
}

std::string take_own(const Ethereum& own, ledger::Setup& setup) {
  const bool work = setup.charter.power() == Power::work;
  if (work && !own.key_file.empty())
    return "key_file is for validators. A miner needs only an address, in miner";
  if (!work && (!own.miner.empty() || own.hash_rate != 0)) return "miner and hash_rate are for proof of work";
  if (own.keep_blocks != 0 && own.keep_blocks < setup.charter.least_kept())
    return fmt::format("keep_blocks must be {} or more", setup.charter.least_kept());
  setup.keep_blocks = own.keep_blocks;
  if (own.hash_rate != 0) setup.hash_rate = own.hash_rate;
  if (!own.miner.empty()) {
    setup.miner = api::ethereum::parse_address(own.miner);
    if (!setup.miner)
      return "miner must be an address: 0x and 40 hexadecimal digits, in one case or with its checksum";
  }
  if (own.hash_rate != 0 && !setup.miner) return "hash_rate needs miner";
  if (own.key_file.empty()) return {};
  const auto key = key_in(own.key_file);
  if (key) setup.key = *key;
  return key ? "" : "key_file: " + key.error();
}

// A recovery leaves its dismissals in the data directory, because genesis.json may be read-only. The file has
// a line `BLOCK ADDRESS` for each.
std::string take_recovered_dismissals(const std::string& path, models::ethereum::Terms& terms) {
  std::ifstream file(path);
  if (std::error_code error; !file)
    return std::filesystem::exists(path, error) || error ? path + " can not be read" : "";
  for (std::string line; std::getline(file, line);) {
    std::istringstream words(line);
    std::uint64_t block = 0;
    std::string validator;
    words >> block >> validator;
    const auto address = api::ethereum::parse_address(validator);
    if (block == 0 || !address)
      return path + ": each line must hold the number of a block and the address of a validator";
    terms.dismissals.emplace(block, *address);
  }
  return {};
}

std::expected<ledger::Setup, std::string> setup_of(const Config& node, const Keyspace& keyspace) {
  const registry::Chain& chain = *registry::find_chain(keyspace.protocol);
  const Ethereum& own = *keyspace.ethereum;
  if (!keyspace.options.empty())
    return std::unexpected(
        "a chain has no options. What its nodes must agree on is in config.quorate of its genesis");
  if (!node.members.contains(node.id))
    return std::unexpected("a node of a chain needs an id, and must be among its peers");
  auto setup = own.development ? for_development(chain, node) : of_genesis(chain, own.genesis);
  if (!setup) return setup;
  if (const std::string flaw = take_own(own, *setup); !flaw.empty())
    return std::unexpected("keyspace.ethereum." + flaw);
  const std::string recovered = node.data + "/" + recovery::restart_file(keyspace.name);
  if (const std::string flaw = take_recovered_dismissals(recovered, setup->charter.terms); !flaw.empty())
    return std::unexpected(flaw);
  return setup;
}

}  // namespace

std::expected<models::ethereum::SecretKey, std::string> key_in(const std::string& path) {
  std::ifstream file(path);
  std::string text;
  if (!(file >> text)) return std::unexpected(one_line(path + ": cannot be read"));
  const auto secret =
      api::ethereum::parse_fixed<ledger::Hash>(text.starts_with("\xef\xbb\xbf") ? text.substr(3) : text);
  const auto key = secret ? models::ethereum::SecretKey::of(*secret) : std::nullopt;
  if (!key) return std::unexpected(one_line(path + ": must hold a private key as 64 hexadecimal digits"));
  return *key;
}

std::expected<node::MakeStateful, std::string> chain_group(const Config& node, const Keyspace& keyspace) {
  auto setup = setup_of(node, keyspace);
  if (!setup) return std::unexpected(setup.error());
  for (const auto& [id, info] : node.members)
    setup->members.members.push_back({id, Role::voter, codec::encode(info)});
  setup->guards_key = true;
  setup->clock = [](Instant) {
    return static_cast<std::uint64_t>(
        std::max<std::int64_t>(0, std::chrono::system_clock::now().time_since_epoch() / 1ms));
  };
  return [setup = *std::move(setup)](node::Node& host, node::Opened opened) {
    return std::make_unique<ledger::Participant>(host, std::move(opened), setup);
  };
}

std::expected<recovery::Restart, std::string> go_on_alone_with_chain(const Config& node,
                                                                     const Keyspace& keyspace,
                                                                     const storage::Reader& state) {
  auto setup = setup_of(node, keyspace);
  if (!setup) return std::unexpected(setup.error());
  recovery::Restart restart{.records = {{ledger::alone_record, Bytes::literal("1")}}};
  if (setup->charter.power() == Power::work) {
    if (!setup->miner)
      restart.losses.emplace_back("This node does not mine, so no block comes until a miner joins.");
    return restart;
  }
  std::set<ledger::Address> others = ledger::validators_in(state);
  if (!setup->key || others.erase(setup->key->address()) == 0) {
    return std::unexpected(
        "this node has no validator's key, so no block would become final. Name the key of one validator in "
        "keyspace.ethereum.key_file");
  }
  const std::uint64_t block = ledger::highest_block_in(state) + 1;
  auto& dismissals = setup->charter.terms.dismissals;
  std::vector<std::string> names;
  for (const ledger::Address& validator : others) {
    dismissals.emplace(block, validator);
    names.push_back(api::ethereum::hex_data(validator.view()));
  }
  for (const auto& [from, validator] : dismissals)
    restart.file += fmt::format("{} {}\n", from, api::ethereum::hex_data(validator.view()));
  if (!names.empty()) {
    restart.losses.push_back(
        fmt::format("Block {} dismisses the other validators, whose owners can withdraw their stakes and "
                    "stake again: {}.",
                    block, fmt::join(names, ", ")));
  }
  return restart;
}

}  // namespace quorate::server
