#include <boost/json/parse.hpp>
#include <fmt/format.h>

#include "api/consul/checks/fetch.h"
#include "api/ethereum/text.h"
#include "cli/ledger/ledger.h"
#include "models/ethereum/genesis.h"

namespace quorate::cli {
namespace {

class LedgerProbe final : public DevProbe {
 public:
  LedgerProbe(const DevPlan& plan, const DevNode& node) {
    request_.method = "POST";
    request_.url =
        api::checks::parse_url(fmt::format("http{}://127.0.0.1:{}/", plan.tls ? "s" : "", node.client))
            .value();
    request_.body = R"({"jsonrpc":"2.0","id":1,"method":"quorate_status"})";
    if (!plan.tls) return;
    tls::Settings settings;
    settings.ca = plan.certificate();
    tls_ = tls::Context::open(tls::Side::client, std::move(settings)).value_or(nullptr);
  }

  // A node counts as up once it has the genesis.
  std::optional<Sighting> ask() override try {
    const auto answer = api::checks::fetch(request_, {tls_, 200ms, 400ms, 1U << 20U});
    if (!answer) return std::nullopt;
    const auto status = boost::json::parse(answer->body).at("result");
    const auto& log = status.at("log");
    const auto* leader = log.at("leader").if_string();
    return Sighting{leader != nullptr ? std::stoull(leader->c_str()) : 0,
                    log.at("term").to_number<std::uint64_t>(), status.at("block").to_number<std::uint64_t>(),
                    log.at("applied").to_number<std::uint64_t>()};
  } catch (const std::exception&) {
    return std::nullopt;
  }

 private:
  api::checks::HttpRequest request_;
  std::shared_ptr<tls::Context> tls_;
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
