#include "api/ethereum/sequencer.h"

#include <boost/asio/post.hpp>
#include <spdlog/spdlog.h>

#include "models/ethereum/execution.h"

namespace quorate::api::ethereum {
namespace {

using model::Refusal;

constexpr std::size_t remembered_arrivals = 16'384;
constexpr std::uint64_t usual_lag = 3;  // seconds, of the agreed time

std::uint64_t seconds_since_1970() {
  return static_cast<std::uint64_t>(
      std::max<std::int64_t>(0, std::chrono::system_clock::now().time_since_epoch() / 1s));
}

// With the numbers that a person needs to put it right.
std::string explained(Refusal why, const model::Transaction& transaction, const model::Environment& block,
                      const model::Account& sender) {
  std::string words = to_string(why);
  const auto with = [&words](const char* what, const Word& wanted, const Word& given) {
    return fmt::format("{}: {} {}, the transaction has {}", words, what, decimal(wanted), decimal(given));
  };
  switch (why) {
    case Refusal::wrong_chain: return with("the ledger has", block.chain_id, transaction.chain_id);
    case Refusal::above_gas_limit: return with("a block has", block.gas_limit, transaction.gas);
    case Refusal::intrinsic_gas: return with("it takes", intrinsic_gas(transaction), transaction.gas);
    case Refusal::below_base_fee: return with("the base fee is", block.base_fee, transaction.fee_cap);
    case Refusal::nonce_too_low: return with("the next nonce is", sender.nonce, transaction.nonce);
    case Refusal::insufficient_funds:
      return fmt::format("{}: {} has {} wei", words, checksummed(transaction.sender),
                         decimal(sender.balance));
    default: return words;
  }
}

}  // namespace

Sequencer::Sequencer(boost::asio::io_context& io, Backend& backend, std::string name,
                     std::function<void()> news)
    : backend_(backend),
      model_(backend.model()),
      name_(std::move(name)),
      news_(std::move(news)),
      timer_(io),
      pool_({}, [this](const Hash& hash, Refusal why) { tell(hash, why); }) {
  model_.pool.known = [this](const Hash& hash) { return pool_.find(hash); };
  model_.pool.executed = [this](const Address& sender) { moving_.insert(sender); };
  model_.on_change = [this](bool anew) {
    if (anew) {
      for (const Address& sender : pool_.senders()) moved_.insert(sender);
    }
    moved_.merge(moving_);
    moving_.clear();
    look_soon();
  };
}

Sequencer::~Sequencer() {
  *running_ = false;
  model_.pool = {};
  model_.on_change = nullptr;
}

void Sequencer::start(const std::optional<model::Genesis>& genesis) {
  if (genesis) {
    genesis_ = genesis_command(*genesis);
    genesis_hash_ = model::keccak(genesis->encoded());
  } else if (!model_.head()) {
    spdlog::warn(
        "keyspace {}: keyspace.ethereum.genesis is not set, so this node waits for that of the others",
        name_);
  }
  tick();
}

void Sequencer::stop() {
  *running_ = false;
  timer_.cancel();
  for (auto& [hash, replies] : std::exchange(waiters_, {})) {
    for (const Reply& reply : replies)
      reply(failure(Error::unavailable, "this node is stopping; send the same transaction to another"));
  }
}

std::string Sequencer::obstacle() const {
  if (!model_.head()) return to_string(Refusal::no_genesis);
  if (!genesis_hash_ || *genesis_hash_ == model_.store().meta.genesis) return {};
  return "this node's genesis is not the one that the ledger began with. Correct keyspace.ethereum.genesis "
         "or "
         "remove it, and restart the node";
}

std::uint64_t Sequencer::next_timestamp() const {
  return std::max(model_.time(), backend_.members_may_lie() ? 0 : seconds_since_1970());
}

std::vector<Hash> Sequencer::arrived_since(std::uint64_t number) const {
  const auto count =
      static_cast<std::ptrdiff_t>(std::min<std::uint64_t>(arrivals_ - number, arrived_.size()));
  return {arrived_.end() - count, arrived_.end()};
}

// A client that is in doubt sends the same transaction again, so that is no error.
std::expected<Hash, std::string> Sequencer::admit(const Bytes& raw) {
  auto transaction = model::decode_transaction(raw);
  if (!transaction) return std::unexpected(to_string(transaction.error()));
  const Hash hash = transaction->hash;
  if (pool_.find(hash) != nullptr) return hash;
  const model::Header& head = model_.head()->header;
  const model::Environment block = head.environment(model_.chain_id());
  model::Account account;
  Refusal why = check(*transaction, block);
  if (why == Refusal::none) {
    const auto sender = sender_of(*transaction);
    if (!sender) return std::unexpected(to_string(Refusal::bad_signature));
    transaction->sender = *sender;
    account = model::Store::View(model_.store(), head.number).account(*sender);
    why = check(*transaction, account);
  }
  if (why == Refusal::nonce_too_low && model_.find_transaction(hash)) return hash;
  if (why != Refusal::none && why != Refusal::nonce_too_high)
    return std::unexpected(explained(why, *transaction, block, account));
  if (why = pool_.add(std::move(*transaction), account.nonce.low()); why != Refusal::none)
    return std::unexpected(to_string(why));
  ++arrivals_;
  arrived_.push_back(hash);
  if (arrived_.size() > remembered_arrivals) arrived_.pop_front();
  look_soon();
  return hash;
}

void Sequencer::submit(const Bytes& raw, Reply reply) {
  if (!*running_)
    return reply(failure(Error::unavailable, "this node is stopping; send the transaction to another"));
  auto hash = admit(raw);
  if (!hash) return reply(failure(Error::refused, std::move(hash.error())));
  const model::Transaction* pooled = pool_.find(*hash);
  if (pooled == nullptr || !pool_.is_due(*pooled)) return reply(json_data(hash->view()));
  waiters_[*hash].push_back(std::move(reply));
}

void Sequencer::tell(const Hash& hash, Refusal why) {
  const auto waiting = waiters_.extract(hash);
  if (waiting.empty()) return;
  const bool taken =
      why == Refusal::nonce_too_high || (why == Refusal::nonce_too_low && model_.find_transaction(hash));
  for (const Reply& reply : waiting.mapped())
    reply(taken ? Answer(json_data(hash.view())) : failure(Error::refused, to_string(why)));
}

void Sequencer::tick() {
  resting_ = false;
  propose();
  timer_.expires_after(200ms);
  timer_.async_wait([this, running = running_](boost::system::error_code error) {
    if (!error && *running) tick();
  });
}

void Sequencer::look_soon() {
  if (std::exchange(looks_soon_, true)) return;
  boost::asio::post(timer_.get_executor(), [this, running = running_] {
    if (!*running) return;
    looks_soon_ = false;
    follow_head();
    propose();
    news_();
  });
}

void Sequencer::follow_head() {
  if (!model_.head()) return;
  const model::Store::View state(model_.store(), model_.head()->header.number);
  for (const Address& sender : std::exchange(moved_, {})) {
    if (pool_.has(sender)) pool_.advance(sender, state.account(sender).nonce.low());
  }
}

void Sequencer::propose() {
  if (in_flight_ || resting_) return;
  const std::uint64_t now = seconds_since_1970();
  Bytes command;
  std::vector<Hash> offered;
  if (!model_.head()) {
    if (genesis_.empty() || now < vote_again_at_) return;
    vote_again_at_ = now + 10;
    command = genesis_;
  } else {
    if (!std::exchange(genesis_, {}).empty() && !obstacle().empty())
      spdlog::error("keyspace {}: {}", name_, obstacle());
    const bool wary = backend_.members_may_lie();
    // After a standstill the agreed time is old. The others get a moment to tell their clocks.
    const bool holds = wary && now > model_.time() + usual_lag && tries_left_ != 0;
    model::Bundle bundle{now};
    if (!holds) {
      for (const auto* each :
           pool_.offer(model_.head()->header.gas_limit, model::most_in_bundle, model::most_bundle_bytes)) {
        bundle.transactions.push_back(each->raw);
        offered.push_back(each->hash);
      }
    }
    if (offered.empty() && (!wary || now == told_clock_)) return;
    told_clock_ = now;
    if (holds) --tries_left_;
    if (now <= model_.time() + usual_lag) tries_left_ = usual_lag;
    command = bundle.command();
  }
  in_flight_ = true;
  backend_.propose(std::move(command), [this, running = running_, offered = std::move(offered)](
                                           const replica::Outcome<Bytes>& outcome) {
    if (*running) hear(offered, outcome);
  });
}

void Sequencer::hear(const std::vector<Hash>& offered, const replica::Outcome<Bytes>& outcome) {
  in_flight_ = false;
  if (!outcome) {
    resting_ = true;
    tries_left_ = usual_lag;
    vote_again_at_ = 0;
    for (auto& [hash, replies] : std::exchange(waiters_, {})) {
      for (const Reply& reply : replies)
        reply(failure(
            Error::unavailable,
            "too few members answered in time. The transaction stays in this node's pool, and may still "
            "be executed; it is safe to send it again"));
    }
    return;
  }
  follow_head();
  for (std::size_t i = 0; i < std::min(offered.size(), outcome->size()); ++i) {
    const auto why = static_cast<Refusal>(outcome->view()[i]);
    const bool may_come_later = why == Refusal::nonce_too_high || why == Refusal::block_full;
    if (why != Refusal::none && why != Refusal::nonce_too_low && !may_come_later) pool_.drop(offered[i], why);
  }
  look_soon();
}

}  // namespace quorate::api::ethereum
