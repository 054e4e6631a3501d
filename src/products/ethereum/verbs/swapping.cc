// `quorate ledger swap`: one party of a swap (ledger/swap.h), with JSON-RPC, a file and a clock.
#include <filesystem>
#include <fstream>
#include <random>
#include <sstream>
#include <thread>

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include "command/new_file.h"
#include "ethereum/ledger/swap.h"
#include "ethereum/verbs/nodes.h"

namespace quorate::cli::ledgers {
namespace {

struct Swapping {
  Signer signer;
  std::string partner, give, get, other, journal, accept;
  std::string window = "10m";
};

class RemoteVenue final : public ledger::Venue {
 public:
  explicit RemoteVenue(Agents nodes) : nodes_(std::move(nodes)) {}

  // The time comes first: a lock that is open in a later block was so at that time.
  Now look() override {
    const std::string time =
        ask_data(nodes_, "eth_call", R"({"data":"0x425f5260205ff3"},"pending")");  // TIMESTAMP
    const auto final = ask(nodes_, "eth_getBlockByNumber", R"("finalized",false)");
    at_ = "," + rpc::json_quantity(rpc::Given(&final, "the block").field("number").word());
    return {ask_number(nodes_, "eth_chainId").low(), ledger::result_at(time, 0).clamped(),
            ask_number(nodes_, "eth_gasPrice")};
  }
  std::uint64_t nonce(const Address& account) override {
    return ask_number(nodes_, "eth_getTransactionCount", rpc::json_data(account.view()) + at_).low();
  }
  Word balance(const Address& account) override {
    return ask_number(nodes_, "eth_getBalance", rpc::json_data(account.view()) + at_);
  }
  std::string code(const Address& contract) override {
    return ask_data(nodes_, "eth_getCode", rpc::json_data(contract.view()) + at_);
  }
  std::string call(const Address& contract, const std::string& data) override try {
    return ask_data(nodes_, "eth_call",
                    rpc::Object().data("to", contract.view()).data("data", data).end() + at_);
  } catch (const Failure& failure) {
    if (!failure.text.starts_with("execution reverted")) throw;
    return {};
  }
  void send(const Bytes& transaction) override {
    ask(nodes_, "eth_sendRawTransaction", rpc::json_data(transaction.view()));
  }

  // How long a transaction takes until it is final, as of now. Only Quorate's chains tell.
  Duration wait_for_finality() try {
    const auto answer = ask(nodes_, "quorate_status");
    const rpc::Given status(&answer, "the status"), chain = status.field("chain");
    if (!chain || status.field("obstacle")) return {};
    const std::uint64_t above = chain.field("height").number() - status.field("block").number();
    const std::uint64_t blocks = 1 + std::max(above, chain.field("depth").number_or(0));
    return std::chrono::milliseconds(blocks * chain.field("blockMilliseconds").number());
  } catch (const Failure&) {
    return {};
  }

 private:
  Agents nodes_;
  std::string at_;  // the block, as a last parameter
};

ledger::Deal deal_in(const Swapping& asked) {
  ledger::Deal deal{address_in(asked.partner, "The partner"),
                    wei_in(asked.give),
                    wei_in(asked.get),
                    static_cast<std::uint64_t>(parse_duration(asked.window) / 1s),
                    {}};
  if (!asked.accept.empty()) deal.accept = address_in(asked.accept, "The lock of --accept");
  if (deal.window == 0 || deal.window > std::uint64_t{30} * 86'400)
    throw Failure{kBadArguments, "--window must be from 1s to 720h"};
  return deal;
}

ledger::Journal journal_in(const std::string& path, const ledger::Deal& deal) {
  std::error_code error;
  if (!std::filesystem::exists(path, error) && !error) return {deal};
  std::ifstream file(path, std::ios::binary);
  std::ostringstream text;
  if (!file || !(text << file.rdbuf())) throw Failure{kIo, path + ": is empty, or cannot be read"};
  const auto journal = ledger::Journal::decode(text.str());
  if (!journal) throw Failure{kInvalidInput, path + ": is no journal of a swap"};
  if (journal->deal != deal)
    throw Failure{kBadArguments,
                  path + ": is the journal of another swap. Repeat that command, or name a new file"};
  return *journal;
}

// Its name must be durable too: without the journal nobody takes the ether back.
void keep_journal(const std::string& path, const ledger::Journal& journal) {
  NewFile file(path);
  file.write(journal.encoded());
  file.publish();
  const int folder = ::open(std::filesystem::absolute(path).parent_path().c_str(), O_RDONLY | O_CLOEXEC);
  const bool synced = folder >= 0 && ::fsync(folder) == 0;
  if (folder >= 0) ::close(folder);
  if (!synced) throw Failure{kIo, path + ": its folder cannot be flushed"};
}

ledger::Hash random_secret() {
  std::random_device random;
  ledger::Hash secret;
  for (char& byte : secret.bytes) byte = static_cast<char>(random());
  return secret;
}

int run_swap(const Command& command, const Swapping& asked) {
  using End = ledger::Swap::End;
  const ledger::Deal deal = deal_in(asked);
  const auto key = asked.signer.key();
  const ledger::Journal journal = journal_in(asked.journal, deal);
  bool begun = !journal.lock.empty();
  if (begun && sender_of(*models::ethereum::decode_transaction(journal.lock)) != key.address())
    throw Failure{kBadArguments, asked.journal + ": is the journal of another account"};
  RemoteVenue giving({command, "", "ethereum"}), getting({command, "", "ethereum", asked.other});
  // Blocks come by chance, so half of a window is to spare.
  const Duration least =
      begun ? Duration() : 2 * std::max(giving.wait_for_finality(), getting.wait_for_finality());
  if (std::chrono::seconds(deal.window) < least) {
    throw Failure{
        kBadArguments,
        fmt::format("nothing was locked: --window must be {}s or more, twice the time until a transaction "
                    "is final. With less, one party could be paid and the other not",
                    least / 1s + 1)};
  }
  ledger::Swap swap(key, giving, getting, journal, [&](const ledger::Journal& next) {
    keep_journal(asked.journal, next);
    begun = true;
  });
  bool offered = false;
  for (std::string told;;
       std::this_thread::sleep_for(std::min<Duration>(std::chrono::milliseconds(deal.window * 20), 2s))) {
    ledger::Swap::Progress progress;
    try {
      progress =
          swap.step(static_cast<std::uint64_t>(std::chrono::system_clock::now().time_since_epoch() / 1s),
                    random_secret());
    } catch (const Failure& failure) {
      if (!begun || failure.code == kIo) throw;
      progress.words = "trying again: " + failure.text;  // ether is locked, so it never gives up
    }
    if (progress.offered && !std::exchange(offered, true)) {
      print(
          fmt::format("the partner accepts with:\n  quorate ledger swap {} {} {} --window {} --accept {}\n"
                      "  and its own --endpoints, --other, --key-file and --journal\n",
                      rpc::checksummed(key.address()), asked.get, asked.give, asked.window,
                      rpc::checksummed(*progress.offered)));
    }
    if (progress.end == End::undone || progress.end == End::lost) throw Failure{kError, progress.words};
    if (std::exchange(told, progress.words) != progress.words) print(progress.words + "\n");
    flush();
    if (progress.end == End::swapped) return kOk;
  }
}

}  // namespace

void add_swap(Command& command) {
  const auto asked = std::make_shared<Swapping>();
  auto& verb = command.sub("swap", "Trade ether of this ledger for that of another: on both, or on neither.",
                           with_plain_failures([&command, asked] { return run_swap(command, *asked); }));
  verb.add_option("partner", asked->partner, "the other party's address")->required();
  verb.add_option("give", asked->give, "ether, on the ledger of --endpoints")->required();
  verb.add_option("get", asked->get, "ether, on the ledger of --other")->required();
  verb.add_option("--other", asked->other, "nodes of the other ledger")
      ->required()
      ->type_name("HOST:PORT,...");
  verb.add_option("--journal", asked->journal, "a new file; the same command goes on from it")
      ->required()
      ->type_name("FILE");
  verb.add_option("--accept", asked->accept, "the lock that the partner has offered")->type_name("ADDRESS");
  verb.add_option("--window", asked->window,
                  "the longest wait for finality, with any downtime of a party (10m)")
      ->type_name("TIME");
  asked->signer.add_to(verb);
}

}  // namespace quorate::cli::ledgers
