#include "replica/certifier.h"

#include <utility>

#include <fmt/format.h>

#include "crypto/key.h"
#include "proof/receipt.h"

namespace quorate::replica {

void Certifier::certify(const Env& env, CertifyDone done) {
  if (!log().begun()) return done(std::unexpected(why_not_begun()));
  wait_for(log().tree().size(), env.now + common_.config.request_timeout / 2, std::move(done));
}

void Certifier::wait_for(std::uint64_t size, Instant deadline, CertifyDone done) {
  if (common_.halted) return done(std::unexpected(to_string(Failure::stopping)));
  if (waiting_.size() >= common_.config.max_pending)
    return done(std::unexpected(to_string(Failure::overloaded)));
  waiting_.push_back({size, deadline, std::move(done)});
}

// A new cluster serves clients a moment before its log has begun.
void Certifier::prove(const Env& env, Bytes command, ProveDone done) {
  constexpr std::size_t most_held = 64;
  if (log().begun() || common_.halted) return propose(env, std::move(command), std::move(done));
  if (!common_.config.verifiable.wanted || held_.size() >= most_held)
    return done(std::unexpected(Failure::invalid), std::unexpected(why_not_begun()));
  held_.push_back({std::move(command), env.now + common_.config.request_timeout / 2, std::move(done)});
}

void Certifier::release_held(const Env& env) {
  while (!held_.empty() && (log().begun() || held_.front().deadline <= env.now)) {
    Held held = std::move(held_.front());
    held_.pop_front();
    if (log().begun()) {
      propose(env, std::move(held.command), std::move(held.done));
    } else {
      held.done(std::unexpected(Failure::invalid), std::unexpected(why_not_begun()));
    }
  }
}

void Certifier::propose(const Env& env, Bytes command, ProveDone done) {
  auto executed = [this, command, deadline = env.now + common_.config.request_timeout * 4 / 5,
                   done = std::move(done)](Outcome<Bytes> result) mutable {
    if (!result) return done(result, std::unexpected(to_string(result.error())));
    const std::uint64_t leaf = common_.leaf;
    wait_for(leaf + 1, deadline,
             [this, leaf, command = std::move(command), result = *std::move(result),
              done = std::move(done)](Attested checkpoint) mutable {
               done(result, checkpoint ? receipt(leaf, command, result) : std::move(checkpoint));
             });
  };
  commands_.propose(env, std::move(command), std::move(executed), 0);
}

Attested Certifier::receipt(std::uint64_t leaf, const Bytes& command, const Bytes& result) {
  if (!subtrees_) subtrees_ = log().tree().subtrees();
  auto path = proof::inclusion_proof(*subtrees_, leaf, latest_.head.size);
  if (!path) return std::unexpected("its entry is pruned already: raise verifiable_keep");
  const auto outcome = common_.config.verifiable.outcome;
  return to_text(proof::Receipt{
      .salt = log().salt(leaf),
      .outcome = outcome != nullptr ? outcome(result).substr(0, proof::longest_outcome) : std::string(),
      .command = command.str(),
      .keys = log().keys(),
      .index = leaf,
      .path = *std::move(path),
      .checkpoint = latest_.note});
}

// As a signer.

void Certifier::on_frame(NodeId from, const AskSignature& frame) {
  if (common_.membership.find(from) != nullptr) asked_[from] = frame.size;
}

void Certifier::answer_askers() {
  std::erase_if(asked_, [this](const auto& asked) {
    const auto& [by, size] = asked;
    if (size > log().tree().size()) return common_.membership.find(by) == nullptr;
    if (auto made = signature(size)) common_.send(by, SignatureTold{size, *std::move(made)});
    return true;
  });
}

std::optional<std::string> Certifier::signature(std::uint64_t size) {
  if (!signed_ || signed_->size != size) {
    const auto& key = common_.config.verifiable.key;
    const auto checkpoint = log().checkpoint(size);
    if (!key || !checkpoint) return std::nullopt;
    signed_ = SignatureTold{size, key->sign(to_text(*checkpoint))};
  }
  return signed_->signature;
}

// As the one who asks.

// Not while a set is nominated: the old one may sign no larger tree, and the new one is not endorsed yet.
void Certifier::begin_round(const Env& env) {
  const proof::Roll& roll = log().roll();
  if (!roll.signers || roll.nominated) return;
  const auto checkpoint = log().checkpoint(log().tree().size());
  if (!checkpoint) return;
  round_ = Round{checkpoint->head, roll.signers->number, to_text(*checkpoint), {}, env.now};
  const NodeId self = common_.config.self;
  const auto& key = common_.config.verifiable.key;
  const auto listed = roll.signers->keys.find(self.value);
  if (key && listed != roll.signers->keys.end() && listed->second == key->public_bytes())
    round_->signatures[self.value] = key->sign(round_->text);
}

void Certifier::ask(const Env& env) {
  if (env.now < round_->ask_at) return;
  round_->ask_at = env.now + common_.config.retry_interval;
  for (const auto& [member, key] : log().roll().signers->keys) {
    if (NodeId(member) != common_.config.self && !round_->signatures.contains(member))
      common_.send(NodeId(member), AskSignature{round_->head.size});
  }
}

void Certifier::on_frame(NodeId from, SignatureTold&& frame) {
  if (!round_ || round_->head.size != frame.size || round_->signatures.contains(from.value)) return;
  const auto& signers = log().roll().signers;
  if (!signers || signers->number != round_->set || !signers->keys.contains(from.value)) return;
  if (round_->signatures.size() == signers->quorum) return;  // each one more costs a verification
  if (proof::is_signed(round_->text, signers->keys.at(from.value), frame.signature)) {
    round_->signatures[from.value] = std::move(frame.signature);
  } else if (accused_.insert(from).second) {
    common_.host.warn(
        fmt::format("the signature of node {:x} does not fit the verifiable log of size {} here: one of the "
                    "two has another "
                    "tree, or that node has a new key",
                    from.value, frame.size));
  }
}

void Certifier::serve() {
  const auto& signers = log().roll().signers;
  if (!signers) return;
  if (round_ && round_->set != signers->number) round_.reset();
  if (round_ && round_->signatures.size() >= signers->quorum) {
    latest_ = {round_->head, round_->set, to_text(signers->note(round_->text, round_->signatures))};
    round_.reset();
  }
  while (latest_.set == signers->number && !waiting_.empty() && waiting_.front().size <= latest_.head.size) {
    auto done = std::move(waiting_.front().done);
    waiting_.pop_front();
    done(latest_.note);
  }
  subtrees_.reset();
}

void Certifier::expire(const Env& env) {
  const auto late = [&](const Waiting& each) { return each.deadline <= env.now; };
  if (std::ranges::none_of(waiting_, late)) return;
  const std::string why = why_uncertified();
  for (Waiting& each : std::exchange(waiting_, {})) {
    if (late(each)) {
      each.done(std::unexpected(why));
    } else {
      waiting_.push_back(std::move(each));
    }
  }
  // The signers may have pruned what it asks for.
  if (round_ && (waiting_.empty() || waiting_.front().size > round_->head.size)) round_.reset();
}

std::string Certifier::why_uncertified() const {
  const proof::Roll& roll = log().roll();
  if (!roll.signers) return "too few members have told their keys yet";
  if (!round_) return "the signers are changing";
  return fmt::format("{} of the {} members that it takes have signed in time", round_->signatures.size(),
                     roll.signers->quorum);
}

bool Certifier::timer(TimerId id) {
  if (id == Enrolment::timer) enrolment_.look_again();
  if (id == retry_timer) timer_runs_ = false;
  return id == Enrolment::timer || id == retry_timer;
}

void Certifier::pump(const Env& env) {
  if (!common_.config.verifiable.wanted && !log().begun()) return;
  if (!common_.generation_is_over()) enrolment_.pump(env);
  answer_askers();
  release_held(env);
  if (waiting_.empty() && held_.empty()) return;
  serve();
  if (!round_ && !waiting_.empty()) {
    begin_round(env);
    serve();  // a cluster of one asks nobody
  }
  if (round_) ask(env);
  if (std::exchange(timer_runs_, true)) return;
  expire(env);
  common_.host.set_timer(retry_timer, env.now + common_.config.retry_interval);
}

void Certifier::close() {
  const auto stopping = std::unexpected(to_string(Failure::stopping));
  for (Held& held : std::exchange(held_, {})) held.done(std::unexpected(Failure::stopping), stopping);
  for (Waiting& each : std::exchange(waiting_, {})) each.done(stopping);
}

}  // namespace quorate::replica
