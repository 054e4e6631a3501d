// The blocks of a ledger, the latest first. Whoever reaches the port may read them all, as by JSON-RPC.
#include "crypto/digest.h"
#include "ethereum/api/text.h"
#include "ethereum/ledger/explain.h"
#include "ethereum/model/books.h"
#include "ethereum/service/ethereum_config.h"
#include "observatory/log_subject.h"
#include "proof/text.h"
#include "server/logless.h"

namespace quorate::server {
namespace {

class LedgerSubject final : public dashboard::Subject {
 public:
  using LoggedIn = std::move_only_function<void(Told<dashboard::Viewer>)>;

  LedgerSubject(const Keyspace& config, const models::ethereum::Books& books,
                std::function<void(dashboard::Replica&)> more)
      : config_(config), books_(books), more_(std::move(more)) {}

  void describe(dashboard::Replica& replica) override {
    replica.facts = {{"block", std::to_string(books_.head() ? books_.head()->header.number : 0)},
                     {"transactions", std::to_string(books_.store().meta.transactions)}};
    if (more_) more_(replica);
  }
  std::string explain(const Bytes& frame) const override { return ledger::explain(frame); }
  dashboard::Asks asks() override { return dashboard::Asks::nothing; }
  void log_in(const dashboard::Login&, LoggedIn done) override {
    done(dashboard::Viewer{dashboard::Viewer::Rank::admin});
  }
  // Hashes are compared, so the time tells nothing of the token. A chain has nothing that an operator
  // changes.
  dashboard::Authority authority(const dashboard::Login& login, const dashboard::Viewer&) override {
    const Ethereum& own = *config_.ethereum;
    const bool fits = own.admin_token.empty()
                          ? own.development || stands_alone(config_)
                          : crypto::digest_of({login.secret}) == crypto::digest_of({own.admin_token});
    return fits ? dashboard::Authority::full : dashboard::Authority::none;
  }
  bool may_see(const dashboard::Viewer&, std::string_view) override { return true; }
  std::vector<dashboard::Shelf> shelves() override { return {{"blocks"}}; }

  // A search is for a number, or for the hash of a block or of a transaction.
  Told<dashboard::Page> list(const dashboard::Viewer&, const dashboard::Query& query) override {
    dashboard::Page page;
    if (!books_.head()) return page;
    if (!query.search.empty()) {
      if (const auto found = block(find(query.search))) page.rows.push_back(row_of(*found));
      return page;
    }
    const std::uint64_t head = books_.head()->header.number;
    for (std::uint64_t number = std::min(proof::from_decimal(query.from).value_or(head), head);; --number) {
      if (page.rows.size() == dashboard::rows_of_a_page) page.next = std::to_string(number);
      const auto found = page.next.empty() ? block(number) : std::nullopt;
      if (found) page.rows.push_back(row_of(*found));
      if (!found || number == 0) return page;
    }
  }

  Told<dashboard::Item> item(const dashboard::Viewer&, const std::string&, const std::string& key) override {
    using api::ethereum::checksummed, api::ethereum::hex_data;
    constexpr std::uint64_t most_shown = 100;
    const auto found = block(proof::from_decimal(key));
    if (!found) return dashboard::Item();
    const models::ethereum::Header& header = found->header;
    dashboard::Item item{.found = true,
                         .facts = {{"hash", hex_data(found->hash.view())},
                                   {"parent", hex_data(header.parent.view())},
                                   {"time", date_of(static_cast<std::int64_t>(header.timestamp))},
                                   {"gas", fmt::format("{} of {}", header.gas_used, header.gas_limit)}}};
    for (std::uint64_t index = 0; index < std::min(found->transactions, most_shown); ++index) {
      const auto record = books_.store().record({header.number, index});
      const auto& sent = record.transaction;
      item.sections.push_back({hex_data(sent.hash.view()),
                               record.success ? dashboard::Level::fine : dashboard::Level::critical,
                               {{"from", checksummed(sent.sender)},
                                {"to", sent.to ? checksummed(*sent.to) : "a new contract"},
                                {"wei", api::ethereum::decimal(sent.value)},
                                {"gas", std::to_string(record.gas_used)},
                                {"outcome", fmt::format("{}, {} logs", record.success ? "done" : "reverted",
                                                        record.logs.size())}}});
    }
    if (found->transactions > most_shown)
      item.remark = fmt::format("{} more transactions are left out.", found->transactions - most_shown);
    return item;
  }

 private:
  [[nodiscard]] std::optional<models::ethereum::Block> block(std::optional<std::uint64_t> number) const {
    if (!number || !books_.head() || *number > books_.head()->header.number || *number < books_.earliest())
      return std::nullopt;
    return books_.store().block(*number);
  }

  [[nodiscard]] std::optional<std::uint64_t> find(const std::string& text) const {
    const auto hash = api::ethereum::parse_fixed<models::ethereum::Hash>(text);
    if (!hash) {
      const auto number = api::ethereum::parse_quantity(text);
      return number ? std::optional(number->clamped()) : std::nullopt;
    }
    const auto transaction = books_.find_transaction(*hash);
    return transaction ? transaction->block : books_.store().find_block(*hash);
  }

  [[nodiscard]] static dashboard::Row row_of(const models::ethereum::Block& block) {
    return {.key = Bytes::adopt(std::to_string(block.header.number)),
            .preview = Bytes::adopt(api::ethereum::hex_data(block.hash.view())),
            .note = fmt::format("{} transaction{}", block.transactions, block.transactions == 1 ? "" : "s")};
  }

  const Keyspace& config_;
  const models::ethereum::Books& books_;
  std::function<void(dashboard::Replica&)> more_;
};

}  // namespace

SubjectPtr ledger_subject(const Keyspace& config, const models::ethereum::Books& books,
                          std::function<void(dashboard::Replica&)> more) {
  return std::make_unique<LedgerSubject>(config, books, std::move(more));
}

}  // namespace quorate::server
