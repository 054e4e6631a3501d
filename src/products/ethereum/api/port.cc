#include "ethereum/api/port.h"

#include "backup/sender.h"
#include "crypto/digest.h"
#include "ethereum/api/conversation.h"

namespace quorate::api::ethereum {
namespace {

constexpr long most_backups = 4;

class Download final : public http::Receiver {
 public:
  Download(Backend& backend, http::Exchange& exchange, std::shared_ptr<bool> place)
      : backend_(backend), exchange_(&exchange), place_(std::move(place)) {}

  void body(std::string_view) override {}
  void body_end() override {
    if (!backend_.books().head()) return answer_in_text(*exchange_, 503, "the ledger has no genesis yet\n");
    sender_ = std::make_unique<backup::Sender>(backend_.backup_file(), backup::sink_of(exchange_));
    sender_->resume();
  }
  void writable() override {
    if (sender_) sender_->resume();
  }
  void closed() override {
    exchange_ = nullptr;
    sender_.reset();
  }

 private:
  Backend& backend_;
  http::Exchange* exchange_;  // null once it is closed
  std::shared_ptr<bool> place_;
  std::unique_ptr<backup::Sender> sender_;
};

// Hashes are compared, so the time tells nothing of the token.
bool bears_token(const http::Exchange& exchange, const std::string& token) {
  const std::string_view field = exchange.header("authorization");
  const bool bearer = field.starts_with("Bearer ") || field.starts_with("bearer ");
  return bearer && !token.empty() && crypto::digest_of({field.substr(7)}) == crypto::digest_of({token});
}

}  // namespace

void answer_in_text(http::Exchange& exchange, int status, std::string text) {
  const std::string length = std::to_string(text.size());
  const http::Field fields[] = {{"content-type", "text/plain; version=0.0.4; charset=utf-8", true},
                                {"content-length", length}};
  const bool headless = exchange.method() == "HEAD";
  exchange.respond(status, fields, headless);
  if (headless) return;
  exchange.write(http::Piece(Bytes::adopt(std::move(text))));
  exchange.finish();
}

Port::Port(boost::asio::io_context& io, Backend& backend, Settings settings, http::Access::Rules rules,
           http::Handler& pages)
    : settings_(std::move(settings)),
      access_(std::move(rules)),
      pages_(pages),
      turns_(io),
      ledger_{backend, backend.books(), backend.intake(), filters_, turns_.pace()} {}

void Port::tell_news() {
  for (Conversation* each : sockets_) each->tell_news();
}

bool Port::speaks_websocket(const http::Exchange& exchange) {
  return exchange.path() == "/" && is_client(exchange) && access_.allows_websocket(exchange);
}

void Port::handle(http::Exchange& exchange) {
  const bool snapshot = exchange.path() == "/v1/snapshot" && exchange.method() == "GET";
  if (exchange.path() != "/" && !snapshot) return pages_.handle(exchange);
  if (exchange.version() != http::Version::websocket && access_.answered(exchange, http::Stake::effect))
    return;
  if (!is_client(exchange))
    return answer_in_text(exchange, 401,
                          "this ledger takes its client_token, as \"Authorization: Bearer TOKEN\"\n");
  if (snapshot) {
    if (const std::string why = why_no_operator(exchange); !why.empty())
      return answer_in_text(exchange, 403, why + "\n");
    if (backups_.use_count() > most_backups)
      return answer_in_text(exchange, 429, "too many snapshots are being taken at this node\n");
    return exchange.accept(new Download(ledger_.backend, exchange, backups_));
  }
  if (exchange.method() != "POST")
    return answer_in_text(exchange, 405, "this port speaks Ethereum's JSON-RPC, by POST or WebSocket\n");
  Conversation::begin(*this, exchange);
}

bool Port::is_client(const http::Exchange& exchange) const {
  return settings_.client_token.empty() || bears_token(exchange, settings_.client_token) ||
         bears_token(exchange, settings_.admin_token);
}

std::string Port::why_no_operator(const http::Exchange& exchange) const {
  if (settings_.admin_token.empty())
    return settings_.open ? "" : "this takes an operator, and the node has no keyspace.ethereum.admin_token";
  if (bears_token(exchange, settings_.admin_token)) return {};
  return "this takes the node's admin_token, as \"Authorization: Bearer TOKEN\" or with --token";
}

void Port::stop() {
  while (!sockets_.empty()) (*sockets_.begin())->hang_up();
}

}  // namespace quorate::api::ethereum
