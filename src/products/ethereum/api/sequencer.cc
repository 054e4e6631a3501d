#include "ethereum/api/sequencer.h"

#include <spdlog/spdlog.h>

namespace quorate::api::ethereum {
namespace {

using model::Refusal;

constexpr std::uint64_t usual_lag = 3;  // seconds, of the agreed time

std::uint64_t seconds_since_1970() {
  return static_cast<std::uint64_t>(
      std::max<std::int64_t>(0, std::chrono::system_clock::now().time_since_epoch() / 1s));
}

}  // namespace

Sequencer::Sequencer(boost::asio::io_context& io, Log log, model::Intake& intake, std::string name)
    : log_(std::move(log)), model_(log_.model), intake_(intake), name_(std::move(name)), timer_(io) {
  intake_.on_leaving = [this](const Hash& hash, Refusal why) { tell(hash, why); };
}

Sequencer::~Sequencer() {
  *running_ = false;
  intake_.on_leaving = nullptr;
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
  return std::max(model_.time(), log_.members_may_lie() ? 0 : seconds_since_1970());
}

void Sequencer::submit(const Bytes& raw, Reply reply) {
  if (!*running_)
    return reply(failure(Error::unavailable, "this node is stopping; send the transaction to another"));
  const auto verdict = intake_.admit(raw);
  const model::Transaction* pooled = intake_.pool.find(verdict.transaction.hash);
  if (pooled == nullptr || !intake_.pool.is_due(*pooled)) return reply(answer_to(verdict, model_));
  waiters_[pooled->hash].push_back(std::move(reply));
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

void Sequencer::propose() {
  if (in_flight_ || resting_ || !*running_) return;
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
    const bool wary = log_.members_may_lie();
    // After a standstill the agreed time is old. The others get a moment to tell their clocks.
    const bool holds = wary && now > model_.time() + usual_lag && tries_left_ != 0;
    model::Bundle bundle{now};
    if (!holds) {
      for (const auto* each : intake_.pool.offer(model_.head()->header.gas_limit, model::most_in_bundle,
                                                 model::most_bundle_bytes)) {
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
  log_.propose(std::move(command), [this, running = running_,
                                    offered = std::move(offered)](const replica::Outcome<Bytes>& outcome) {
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
  intake_.follow_head();
  for (std::size_t i = 0; i < std::min(offered.size(), outcome->size()); ++i)
    intake_.judged(offered[i], static_cast<Refusal>(outcome->view()[i]));
  intake_.on_news();
}

}  // namespace quorate::api::ethereum
