#include "ethereum/api/conversation.h"

#include <algorithm>
#include <tuple>

namespace quorate::api::ethereum {
namespace {

constexpr std::size_t most_subscriptions = 256;  // of one WebSocket
constexpr std::size_t most_unanswered = 256;     // then the client has to wait with more

}  // namespace

// The exchange owns it, and it owns the conversation. Work that is left holds only weak pointers.
class Conversation::Ear final : public http::Receiver {
 public:
  explicit Ear(std::shared_ptr<Conversation> conversation) : conversation_(std::move(conversation)) {}
  void body(std::string_view chunk) override {
    if (const auto held = conversation_) held->hear(chunk);
  }
  void body_end() override {
    if (const auto held = conversation_) held->take_message();
  }
  void writable() override {
    if (!conversation_) return;
    conversation_->listen_if_able();
    conversation_->tell_news();
  }
  void deadline() override {
    if (const auto held = conversation_) held->overdue();
  }
  void closed() override {
    std::ignore = conversation_->give_up_message();
    conversation_->exchange_ = nullptr;
    if (conversation_->socket_) conversation_->port_.sockets_.erase(conversation_.get());
    conversation_.reset();
  }

 private:
  std::shared_ptr<Conversation> conversation_;
};

Conversation::Conversation(Port& port, http::Exchange& exchange)
    : port_(port), exchange_(&exchange), socket_(exchange.version() == http::Version::websocket) {}

void Conversation::begin(Port& port, http::Exchange& exchange) {
  const auto made = std::make_shared<Conversation>(port, exchange);
  exchange.accept(new Ear(made));
  if (!made->socket_) return exchange.set_deadline(http::Clock::now() + 60s);  // for its body
  port.sockets_.insert(made.get());
  exchange.respond(200, {});
}

// A WebSocket's session ends each message with a chunk of its own, a line's end.
void Conversation::hear(std::string_view chunk) {
  if (socket_ && chunk == "\n") return take_message();
  if (message_.size() + chunk.size() > most_message_bytes) refusal_ = "a request has at most 4 MiB";
  const bool fits = message_.size() + chunk.size() <= http::Backlog::tiny || !port_.backlog->full();
  if (refusal_.empty() && !fits) refusal_ = port_is_full;
  if (!refusal_.empty()) {
    std::ignore = give_up_message();
    return;
  }
  message_ += chunk;
  port_.backlog->bytes += chunk.size();
}

std::string Conversation::give_up_message() {
  port_.backlog->bytes -= message_.size();
  return std::exchange(message_, {});
}

void Conversation::overdue() {
  refusal_ = "the request did not arrive within a minute";
  take_message();
}

void Conversation::take_message() {
  if (exchange_ == nullptr || exchange_->finished()) return;
  exchange_->clear_deadline();
  const std::string message = give_up_message();
  ++port_.messages_;
  ++unanswered_;
  listen_if_able();
  if (const std::string_view why = std::exchange(refusal_, {}); !why.empty())
    return answer(response("null", failure(Error::over_limit, std::string(why))), {});
  Batch::begin(port_.ledger_, port_.turns_, weak_from_this(), message);
}

void Conversation::listen_if_able() {
  if (!socket_ || exchange_ == nullptr) return;
  const bool deaf = !exchange_->has_room() || unanswered_ >= most_unanswered;
  if (deaf != std::exchange(deaf_, deaf)) deaf ? exchange_->pause_reading() : exchange_->resume_reading();
}

void Conversation::answer(std::string text, const std::vector<std::string>& subscriptions) {
  --unanswered_;
  if (exchange_ == nullptr || exchange_->finished()) return;
  if (!socket_) {
    const std::string length = std::to_string(text.size());
    const http::Field fields[] = {{"content-type", "application/json", true}, {"content-length", length}};
    exchange_->expect_reader();
    exchange_->respond(200, fields, text.empty());
    if (text.empty()) return;
  }
  if (exchange_ != nullptr) exchange_->write(http::Piece(Bytes::adopt(std::move(text))));
  if (exchange_ != nullptr && !socket_) return exchange_->finish();
  for (const std::string& id : subscriptions) {
    if (const auto found = subscriptions_.find(id); found != subscriptions_.end()) found->second.known = true;
  }
  listen_if_able();
  if (!subscriptions.empty()) tell_news();
}

void Conversation::hang_up() {
  port_.sockets_.erase(this);
  exchange_->finish();
}

std::string Conversation::subscribe(const Given& params) {
  if (!socket_) throw Error{Error::no_such_method, "notifications not supported: subscribe over a WebSocket"};
  if (subscriptions_.size() >= most_subscriptions)
    throw Error{Error::over_limit, "a WebSocket has at most 256 subscriptions"};
  const Given kind = params[0], options = params[1];
  if (!kind.is("logs") && !kind.is("newHeads") && !kind.is("newPendingTransactions"))
    kind.fail("must be newHeads, logs or newPendingTransactions");
  if (!kind.is("logs") && options.flag()) options.fail("is not supported: only the hashes are told");
  auto filter = std::make_shared<Filter>(port_.ledger_,
                                         kind.is("logs")       ? Filter::Kind::logs
                                         : kind.is("newHeads") ? Filter::Kind::headers
                                                               : Filter::Kind::arrivals,
                                         kind.is("logs") ? options : Given(nullptr, ""));
  return subscriptions_.emplace(new_filter_id(), Subscription{std::move(filter)}).first->first;
}

bool Conversation::unsubscribe(std::string_view id) { return subscriptions_.erase(std::string(id)) != 0; }

void Conversation::tell_news() {
  const auto has_news = [this](const auto& each) {
    return each.second.known && each.second.filter->behind(port_.ledger_);
  };
  if (notifying_ || exchange_ == nullptr || exchange_->finished() || !exchange_->has_room() ||
      std::ranges::none_of(subscriptions_, has_news))
    return;
  notifying_.emplace(notify());
  port_.turns_.add(false, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self) return true;
    if (!self->notifying_->go_on()) return false;
    self->notifying_.reset();
    self->tell_news();
    return true;
  });
}

Stepwise<bool> Conversation::notify() {
  // Requests may change the subscriptions during a pause.
  const auto all = subscriptions_;
  for (const auto& [id, subscription] : all) {
    if (exchange_ == nullptr || !exchange_->has_room()) break;
    if (!subscription.known || !subscription.filter->behind(port_.ledger_)) continue;
    const std::vector<std::string> changes = co_await take_changes(port_.ledger_, subscription.filter);
    for (const std::string& change : changes) {
      if (exchange_ == nullptr || !subscriptions_.contains(id)) break;
      Object fields;
      fields.json("jsonrpc", "\"2.0\"").json("method", "\"eth_subscription\"");
      fields.json("params", Object().text("subscription", id).json("result", change).end());
      exchange_->write(http::Piece(Bytes::adopt(fields.end())));
      port_.ledger_.pace.spend(2);
      co_await Pause(port_.ledger_.pace);
    }
  }
  co_return true;
}

}  // namespace quorate::api::ethereum
