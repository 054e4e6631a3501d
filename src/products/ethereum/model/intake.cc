#include "ethereum/model/intake.h"

#include <algorithm>
#include <utility>

#include "ethereum/model/execution.h"

namespace quorate::models::ethereum {

Intake::Intake(Books& books)
    : pool({},
           [this](const Hash& hash, Refusal why) {
             if (on_leaving) on_leaving(hash, why);
           }),
      books_(books) {
  books_.pool.known = [this](const Hash& hash) { return pool.find(hash); };
  books_.pool.executed = [this](const Address& sender) { moving_.insert(sender); };
  books_.on_change = [this](bool anew) {
    if (anew) {
      for (const Address& sender : pool.senders()) moved_.insert(sender);
    }
    moved_.merge(moving_);
    moving_.clear();
    if (on_news) on_news();
  };
}

Intake::~Intake() {
  books_.pool = {};
  books_.on_change = nullptr;
}

Intake::Verdict Intake::admit(const Bytes& raw) {
  constexpr std::size_t remembered_arrivals = 16'384;
  auto decoded = decode_transaction(raw);
  if (!decoded) return {decoded.error()};
  Verdict verdict{.transaction = *std::move(decoded)};
  auto& [why, fresh, transaction, account] = verdict;
  if (pool.find(transaction.hash) != nullptr) return verdict;
  const Header& head = books_.head()->header;
  if (why = check(transaction, head.environment(books_.chain_id())); why != Refusal::none) return verdict;
  const auto sender = sender_of(transaction);
  if (!sender) return {Refusal::bad_signature};
  transaction.sender = *sender;
  account = Store::View(books_.store(), head.number).account(*sender);
  why = check(transaction, account);
  if (why == Refusal::nonce_too_low && books_.find_transaction(transaction.hash)) {
    why = Refusal::none;
  } else if (why == Refusal::none || why == Refusal::nonce_too_high) {
    why = pool.add(transaction, account.nonce.low());
    fresh = why == Refusal::none;
  }
  if (!fresh) return verdict;
  ++arrivals_;
  arrived_.push_back(transaction.hash);
  if (arrived_.size() > remembered_arrivals) arrived_.pop_front();
  if (on_news) on_news();
  return verdict;
}

void Intake::follow_head() {
  if (!books_.head()) return;
  const Store::View state(books_.store(), books_.head()->header.number);
  for (const Address& sender : std::exchange(moved_, {})) {
    if (pool.has(sender)) pool.advance(sender, state.account(sender).nonce.low());
  }
}

void Intake::judged(const Hash& hash, Refusal why) {
  const bool may_come_later = why == Refusal::nonce_too_high || why == Refusal::block_full;
  if (why != Refusal::none && why != Refusal::nonce_too_low && !may_come_later) pool.drop(hash, why);
}

std::vector<Hash> Intake::arrived_since(std::uint64_t number) const {
  const auto count =
      static_cast<std::ptrdiff_t>(std::min<std::uint64_t>(arrivals_ - number, arrived_.size()));
  return {arrived_.end() - count, arrived_.end()};
}

}  // namespace quorate::models::ethereum
