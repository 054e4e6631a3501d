#include "ethereum/api/genesis_file.h"

#include <algorithm>

#include <boost/json/stream_parser.hpp>

#include "ethereum/api/given.h"

namespace quorate::api::ethereum {
namespace {

bool is_among(std::string_view key, std::initializer_list<std::string_view> all) {
  return std::ranges::count(all, key) != 0;
}

void check_config(const Given& config, std::uint64_t timestamp) {
  if (!config.field("cancunTime"))
    config.field("cancunTime").fail("is missing: this ledger has the rules of Cancun, so set it to 0");
  for (const std::string_view key : config.keys()) {
    const Given value = config.field(key);
    if (is_among(key,
                 {"homesteadBlock", "daoForkBlock", "eip150Block", "eip150Hash", "eip155Block", "eip158Block",
                  "byzantiumBlock", "constantinopleBlock", "petersburgBlock", "istanbulBlock",
                  "muirGlacierBlock", "berlinBlock", "londonBlock", "arrowGlacierBlock", "grayGlacierBlock",
                  "mergeNetsplitBlock", "terminalTotalDifficulty", "depositContractAddress"})) {
      if (value.word()) value.fail("must be 0: this ledger has the rules of Cancun from its first block on");
    } else if (is_among(key, {"shanghaiTime", "cancunTime"})) {
      if (value.word() > timestamp) value.fail("must be 0, or no later than timestamp");
    } else if (is_among(key, {"clique", "ethash", "qbft", "ibft2"})) {
      value.fail("must be removed: keyspace.protocol says how blocks are agreed on");
    } else if (key == "terminalTotalDifficultyPassed") {
      if (!value.flag()) value.fail("must be true");
    } else if (key == "daoForkSupport") {
      (void)value.flag();  // it says nothing of a chain that begins behind that fork
    } else if (key == "blobSchedule") {
      value.has_only({"cancun"});  // go-ethereum demands it. Its bounds hold, since no block has blobs
    } else if (key != "chainId" && key != "quorate") {
      value.fail("is not supported: this ledger has the rules of Cancun");
    }
  }
}

model::Genesis::Allocation read_allocation(const Given& given) {
  given.has_only({"balance", "nonce", "code", "storage"});
  model::Genesis::Allocation account{given.field("balance").word(), given.field("nonce").number_or(0)};
  if (given.field("code")) account.code = given.field("code").data();
  const Given storage = given.field("storage");
  for (const std::string_view key : storage.keys()) {
    const auto slot = parse_data(key);
    const std::string value = storage.field(key).data();
    if (!slot || slot->size() > 32 || value.size() > 32)
      storage.field(key).fail("must have a key and a value of up to 32 bytes each, in hexadecimal");
    if (!account.storage.emplace(Word::of(*slot), Word::of(value)).second)
      storage.field(key).fail("is there twice");
  }
  return account;
}

model::Terms read_terms(const Given& given) {
  given.has_only({"blockMilliseconds", "depth", "seats", "missedTurns", "unbondingSeconds", "minimumStake",
                  "validators", "dismissals"});
  const auto positive = [&given](const char* key) {
    const Given field = given.field(key);
    if (field && !field.word()) field.fail("must not be 0");
    return field;
  };
  model::Terms terms{positive("blockMilliseconds").number_or(0),
                     positive("depth").number_or(0),
                     positive("seats").number_or(0),
                     positive("missedTurns").number_or(0),
                     positive("unbondingSeconds").number_or(0),
                     positive("minimumStake").word_or(0)};
  const Given validators = given.field("validators");
  for (const std::string_view key : validators.keys()) {
    const auto address = parse_fixed<Address>(key);
    if (!address) validators.field(key).fail("is no address: one has 40 hexadecimal digits");
    if (!terms.validators.emplace(*address, validators.field(key).word()).second)
      validators.field(key).fail("is there twice");
  }
  const Given dismissals = given.field("dismissals");
  for (std::size_t i = 0; i < dismissals.size(); ++i) {
    dismissals[i].has_only({"block", "validators"});
    const Given block = dismissals[i].field("block"), gone = dismissals[i].field("validators");
    if (block.number() == 0) block.fail("must not be 0");
    if (gone.size() == 0) gone.fail("must list an address");
    for (std::size_t j = 0; j < gone.size(); ++j) terms.dismissals.emplace(block.number(), gone[j].address());
  }
  return terms;
}

model::Genesis read_genesis(const Given& file) {
  file.has_only({"config", "nonce", "timestamp", "extraData", "gasLimit", "difficulty", "mixHash", "coinbase",
                 "alloc", "number", "gasUsed", "parentHash", "baseFeePerGas", "excessBlobGas",
                 "blobGasUsed"});
  model::Genesis genesis;
  model::Header& header = genesis.header;
  genesis.chain_id = file.field("config").field("chainId").number();
  header.timestamp = file.field("timestamp").number_or(0);
  check_config(file.field("config"), header.timestamp);
  if (const Given terms = file.field("config").field("quorate")) genesis.terms = read_terms(terms);
  header.nonce = model::Fixed<8>::of(Word(file.field("nonce").number_or(0)));
  header.gas_limit = file.field("gasLimit").number();
  header.difficulty = file.field("difficulty").word_or(0);
  header.number = file.field("number").number_or(0);
  header.gas_used = file.field("gasUsed").number_or(0);
  header.base_fee = file.field("baseFeePerGas").word_or(1'000'000'000);
  if (const Given extra = file.field("extraData")) header.extra = extra.data();
  if (const Given mix = file.field("mixHash")) header.mix_hash = mix.hash();
  if (const Given parent = file.field("parentHash")) header.parent = parent.hash();
  if (const Given coinbase = file.field("coinbase")) header.coinbase = coinbase.address();
  for (const char* key : {"excessBlobGas", "blobGasUsed"}) {
    if (file.field(key).word_or(0)) file.field(key).fail("must be 0: this ledger has no blobs");
  }
  const Given alloc = file.field("alloc");
  for (const std::string_view key : alloc.keys()) {
    const auto address = parse_fixed<Address>(key);
    if (!address) alloc.field(key).fail("is no address: one has 40 hexadecimal digits");
    if (!genesis.accounts.emplace(*address, read_allocation(alloc.field(key))).second)
      alloc.field(key).fail("is there twice");
  }
  return genesis;
}

std::string line_note(std::string_view text, std::size_t offset) {
  return " (line " + std::to_string(std::ranges::count(text.substr(0, offset), '\n') + 1) + ")";
}

// A message begins with the path of its field, such as config.chainId. The parser keeps no positions, so the
// path's keys are searched for in turn. For a field that is missing, that gives the line of its parent.
std::string line_of_field(std::string_view text, std::string_view message) {
  std::string_view path = message.substr(0, message.find(' '));
  std::size_t found = std::string_view::npos;
  while (!path.empty()) {
    const std::size_t end = std::min(path.find('.'), path.size());
    const std::string key = '"' + std::string(path.substr(0, std::min(end, path.find('[')))) + '"';
    const std::size_t at = text.find(key, found == std::string_view::npos ? 0 : found + 1);
    if (at == std::string_view::npos) break;
    found = at;
    path.remove_prefix(std::min(end + 1, path.size()));
  }
  return found == std::string_view::npos ? "" : line_note(text, found);
}

}  // namespace

std::expected<model::Genesis, std::string> parse_genesis(std::string_view text) try {
  if (text.starts_with("\xef\xbb\xbf")) text.remove_prefix(3);
  if (text.starts_with("\xff\xfe")) return std::unexpected("the file is in UTF-16; save it as UTF-8");
  boost::json::error_code error;
  boost::json::stream_parser parser;
  const std::size_t parsed = parser.write(text.data(), text.size(), error);
  if (!error) parser.finish(error);
  if (error) return std::unexpected("the file is no JSON: " + error.message() + line_note(text, parsed));
  const boost::json::value file = parser.release();
  model::Genesis genesis = read_genesis({&file, ""});
  if (std::string flaw = genesis.flaw(); !flaw.empty()) return std::unexpected(std::move(flaw));
  return genesis;
} catch (const Error& error) {
  return std::unexpected(error.message + line_of_field(text, error.message));
}

}  // namespace quorate::api::ethereum
