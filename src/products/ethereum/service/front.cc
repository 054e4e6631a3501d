#include "ethereum/service/front.h"

#include <fstream>
#include <sstream>

#include <boost/asio/post.hpp>
#include <spdlog/spdlog.h>

#include "admin/prometheus.h"
#include "ethereum/api/genesis_file.h"
#include "ethereum/service/ethereum_config.h"
#include "server/logless.h"

namespace quorate::server {

std::expected<models::ethereum::Genesis, std::string> genesis_in(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  std::ostringstream text;
  if (!file || !(text << file.rdbuf()))
    return std::unexpected(one_line(path + ": the file is empty, or can not be read"));
  auto genesis = api::ethereum::parse_genesis(text.str());
  if (!genesis) return std::unexpected(one_line(path + ": " + genesis.error()));
  return genesis;
}

LedgerFront::LedgerFront(const Premises& premises, Owner owner)
    : premises_(premises),
      owner_(std::move(owner)),
      intake_(owner_.backend.intake()),
      port_(premises.io, owner_.backend,
            {premises.config.name, premises.config.ethereum->admin_token,
             // A chain refuses all that an operator may ask, and its words say what to do instead.
             premises.config.ethereum->development || stands_alone(premises.config),
             premises.config.ethereum->client_token},
            rules(), *this),
      listeners_(premises) {
  port_.backlog->limit = premises.answer_bytes;
  intake_.on_news = [this] { look_soon(); };
  admin::Hooks& hooks = listeners_.admin().hooks;
  hooks.obstacle = owner_.obstacle;
  hooks.metrics = [this](std::string& out) { write_metrics(out); };
  hooks.cut_off = [this] { port_.stop(); };  // subscribers would wait for blocks that never come here
  hooks.refusals.no_right.message =
      premises.config.ethereum->admin_token.empty()
          ? "this takes an operator, and the node has no keyspace.ethereum.admin_token"
          : "this takes the node's admin_token: --user admin:TOKEN";
}

LedgerFront::~LedgerFront() {
  *running_ = false;
  intake_.on_news = nullptr;
}

void LedgerFront::look_soon() {
  if (std::exchange(looks_soon_, true)) return;
  boost::asio::post(premises_.io, [this, running = running_] {
    if (!*running) return;
    looks_soon_ = false;
    intake_.follow_head();
    if (owner_.news) owner_.news();
    port_.tell_news();
  });
}

std::expected<void, std::string> LedgerFront::listen() {
  const Keyspace& config = premises_.config;
  if (config.ethereum->development) {
    spdlog::warn("keyspace {}: this is a ledger for development: everybody knows the keys of its accounts",
                 config.name);
  }
  auto opened = listeners_.open_tls(http::http_protocols);
  for (const auto& address : config.listen) {
    if (opened) opened = listeners_.listen(address, port_, "Ethereum's clients", limits());
  }
  return opened ? listeners_.listen_for_metrics() : opened;
}

void LedgerFront::shutdown(std::function<void()> done) {
  *running_ = false;
  port_.stop();
  listeners_.shutdown(std::move(done));
}

http::Access::Rules LedgerFront::rules() const {
  const Keyspace& config = premises_.config;
  return {config.cors, config.client_urls, config.hosts, "keyspace.cors"};
}

http::Limits LedgerFront::limits() const {
  using std::chrono::duration_cast, std::chrono::milliseconds;
  const Keyspace& config = premises_.config;
  http::Limits made;
  made.descriptors = premises_.descriptors;
  made.max_concurrent_streams = config.max_concurrent_streams;
  made.max_http1_body = api::ethereum::most_message_bytes;
  made.ping_min_time = duration_cast<milliseconds>(config.ping_min_time);
  made.ping_interval = duration_cast<milliseconds>(config.ping_interval);
  made.ping_timeout = duration_cast<milliseconds>(config.ping_timeout);
  made.shutdown_grace = milliseconds(300);
  return made;
}

void LedgerFront::write_metrics(std::string& out) {
  const auto put = [&out](const char* name, const char* type, const char* help, std::uint64_t value) {
    admin::write_metric(out, name, type, help, static_cast<double>(value));
  };
  const models::ethereum::Books& books = owner_.backend.books();
  put("quorate_ledger_block", "gauge", "The number of the latest block.",
      books.head() ? books.head()->header.number : 0);
  put("quorate_ledger_transactions_total", "counter", "Transactions in all blocks.",
      books.store().meta.transactions);
  put("quorate_ledger_pool_pending", "gauge", "Transactions in this node's pool that are due.",
      intake_.pool.due());
  put("quorate_ledger_pool_queued", "gauge",
      "Transactions in this node's pool that wait for an earlier nonce.", intake_.pool.waiting());
  put("quorate_ledger_requests_total", "counter", "Messages of JSON-RPC; a batch counts once.",
      port_.messages());
  if (owner_.metrics) owner_.metrics(out);
}

}  // namespace quorate::server
