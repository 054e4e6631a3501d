#include <boost/json/parse.hpp>
#include <fmt/format.h>

#include "cli/dev/http_probe.h"
#include "ethereum/api/text.h"
#include "ethereum/model/genesis.h"
#include "ethereum/verbs/ledger.h"

namespace quorate::cli {
namespace {

class LedgerProbe final : public HttpProbe {
 public:
  LedgerProbe(const DevPlan& plan, const DevNode& node)
      : HttpProbe(plan, node, "/", R"({"jsonrpc":"2.0","id":1,"method":"quorate_status"})") {}

  // A node counts as up once it serves the ledger.
  std::optional<Sighting> read(const std::string& answer) const override {
    const auto status = boost::json::parse(answer).at("result");
    const auto block = status.at("block").to_number<std::uint64_t>();
    if (const auto* chain = status.as_object().if_contains("chain"))
      return Sighting{
          .revision = block, .applied = chain->at("height").to_number<std::uint64_t>(), .chain = true};
    const auto& log = status.at("log");
    const auto* leader = log.at("leader").if_string();
    return Sighting{leader != nullptr ? std::stoull(leader->c_str()) : 0,
                    log.at("term").to_number<std::uint64_t>(), block,
                    log.at("applied").to_number<std::uint64_t>()};
  }
};

}  // namespace

std::unique_ptr<DevProbe> make_ledger_probe(const DevPlan& plan, const DevNode& node) {
  return std::make_unique<LedgerProbe>(plan, node);
}

std::string ledger_introduction(const std::string& program) {
  using api::ethereum::checksummed, api::ethereum::hex_data;
  const auto keys = models::ethereum::development_keys();
  std::string text = "chain id 1337; these accounts begin with 10000 ether, and everybody knows their keys\n";
  for (const auto& key : keys)
    text += fmt::format("  {}  {}\n", checksummed(key.address()), hex_data(key.secret().view()));
  return text +
         fmt::format("\ntry\n  {0} ledger send --development-account 0 {1} 1.5\n  {0} ledger status\n\n",
                     program, checksummed(keys[1].address()));
}

}  // namespace quorate::cli
