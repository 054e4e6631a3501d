#include "etcd/proxy/client/session.h"

#include <utility>

#include <spdlog/spdlog.h>

#include "api/proto/signed.pb.h"
#include "core/codec.h"
#include "etcd/api/errors.h"
#include "etcd/model/tables.h"
#include "etcd/proxy/client/delivery.h"

namespace quorate::proxy {

using models::etcd::Receipt;

namespace {

constexpr std::size_t most_batch_bytes = 256U << 10U;  // a larger command travels alone
constexpr std::size_t most_queued = 65'536;
constexpr std::size_t most_queued_bytes = 64U << 20U;
constexpr std::size_t most_identities = 1024;
constexpr int most_tries = 3;
constexpr std::chrono::seconds session_freshness{10};

Status in_doubt(const std::string& why) {
  return {Code::unavailable, why + "; the request may have been applied"};
}

}  // namespace

std::uint64_t random_number() { return models::etcd::read_u64(crypto::random_seed()); }

Session::Session(Nodes& nodes, const crypto::Key& key)
    : nodes_(nodes), key_(key), relay_(random_number() % nodes.size()), batch_{.session = random_number()} {}

void Session::order(Bytes command, std::string token, Decided done) {
  if (queue_.size() >= most_queued || queued_bytes_ >= most_queued_bytes) {
    static constexpr http::Limit queued{"a request is refused, because too many wait for the cluster", ""};
    if (strikes_.due(queued, client::Clock::now())) spdlog::warn("{}", strikes_.line(queued, {}, false));
    return done(std::unexpected(api::etcd::fault::too_many_requests));
  }
  queued_bytes_ += command.size();
  queue_.push_back(
      {std::move(command), std::move(token), std::move(done), client::Clock::now() + nodes_.patience()});
  wake();
}

// Requests that arrive in the same turn of the loop share a batch.
void Session::wake() {
  if (queue_.empty() || std::exchange(busy_, true)) return;
  nodes_.after({}, [this] { gather(); });
}

void Session::gather() {
  const auto now = client::Clock::now();
  const bool late = queue_.front().deadline < now;
  std::size_t bytes = 0;
  const auto joins = [&](const Pending& next) {
    return next.token == token() && !next.alone && !sent_.front().alone && (next.deadline < now) == late &&
           sent_.size() < models::etcd::most_batch_commands &&
           bytes + next.command.size() <= most_batch_bytes;
  };
  std::deque<Pending> left;
  for (Pending& next : queue_) {
    if (sent_.empty() || joins(next)) {
      bytes += next.command.size();
      sent_.push_back(std::move(next));
    } else {
      left.push_back(std::move(next));
    }
  }
  queue_ = std::move(left);
  queued_bytes_ -= bytes;
  if (late) return fail(api::etcd::fault::timed_out);
  identify();
}

// The batch names its user under the signature, so the node that proposes it can not choose another.
void Session::identify() {
  if (const auto known = identities_.find(token()); known != identities_.end()) {
    batch_.user = known->second.user;
    batch_.auth_revision = known->second.auth_revision;
    return client::Clock::now() < fresh_until_ ? send() : greet(1);
  }
  const Rule rule{nodes_.witnesses(), Compare::content, nodes_.patience(), std::chrono::milliseconds(100)};
  insist(
      nodes_, {identify_path, {}, with_token(token())}, rule, [this](const Verdict& verdict, const Votes&) {
        if (!verdict && verdict.error().code == Code::unimplemented)
          return fail(
              {Code::failed_precondition, "quorate: the nodes do not support signed clients: upgrade them"});
        if (!verdict) return fail(verdict.error());
        quoratepb::IdentifyResponse response;
        response.ParseFromString(verdict->body);
        if (identities_.size() >= most_identities) identities_.clear();
        identities_[token()] = {response.user(), response.auth_revision()};
        identify();
      });
}

void Session::number_batch() {
  ++batch_.number;
  batch_.seen = count_;
  batch_.commands.clear();
}

// An empty batch opens the session, or finds it still open. It is safe to repeat.
void Session::greet(int tries) {
  number_batch();
  submit([this, tries](const std::expected<Receipt, Status>& receipt) {
    if (!receipt)
      return receipt.error().code == Code::unavailable ? fail(receipt.error()) : refused(receipt.error());
    if (receipt->verdict == Receipt::Verdict::applied) return send();
    if (tries < most_tries) return greet(tries + 1);
    fail({Code::unavailable, "quorate: too many signed clients open sessions at once"});
  });
}

void Session::send() {
  number_batch();
  for (const Pending& pending : sent_) batch_.commands.push_back(pending.command);
  submit([this](const std::expected<Receipt, Status>& receipt) {
    if (receipt) return hand_out(*receipt);
    if (receipt.error().code == Code::unavailable) return fail(in_doubt(receipt.error().message));
    withdraw(receipt.error());
  });
}

// Some nodes refuse to propose the batch, but a traitor holds it and could do so at any time. An empty batch
// with the same number settles that: only one of the two is applied, and both get its receipt.
void Session::withdraw(const Status& refusal) {
  batch_.commands.clear();
  submit([this, refusal](const std::expected<Receipt, Status>& receipt) {
    if (!receipt) return fail(in_doubt(refusal.message));
    if (receipt->verdict == Receipt::Verdict::applied && receipt->results.empty()) return refused(refusal);
    hand_out(*receipt);
  });
}

void Session::submit(Receipted then) {
  fresh_until_ = {};
  deliver(
      nodes_, relay_, sign(key_, batch_), with_token(token()),
      [this, then = std::move(then)](const Verdict& verdict) {
        if (!verdict) return then(std::unexpected(verdict.error()));
        quoratepb::SubmitResponse response;
        response.ParseFromString(verdict->body);
        auto receipt = codec::decode<Receipt>(Bytes::adopt(std::move(*response.mutable_receipt())));
        if (!receipt)
          return then(std::unexpected(Status{Code::unavailable, "quorate: the agreed receipt is malformed"}));
        cluster_ = verdict->cluster;
        count_ = receipt->count;
        batch_.realm = receipt->realm;
        // The number and `seen` stay, so the two signed forms can not both be applied.
        if (receipt->verdict == Receipt::Verdict::other_realm && client::Clock::now() < sent_.back().deadline)
          return submit(then);
        if (receipt->verdict == Receipt::Verdict::applied)
          fresh_until_ = client::Clock::now() + session_freshness;
        then(std::move(*receipt));
      });
}

void Session::hand_out(const Receipt& receipt) {
  using models::etcd::Error;
  using models::etcd::Result;
  if (receipt.verdict != Receipt::Verdict::applied)
    return fail(in_doubt("quorate: the nodes do not have the result"));
  std::vector<Pending> again;
  for (std::size_t i = 0; i < sent_.size(); ++i) {
    Pending& pending = sent_[i];
    if (i >= receipt.results.size()) {
      again.push_back(std::move(pending));
      continue;
    }
    const auto result = codec::decode<Result>(receipt.results[i]).value_or(Result{Error::malformed, 0, {}});
    const bool users_changed = result.error == Error::auth_old_revision || result.error == Error::user_empty;
    if (users_changed && ++pending.stale_tries < most_tries) {
      identities_.clear();
      again.push_back(std::move(pending));
      continue;
    }
    auto status = api::etcd::status_of(result.error);
    if (result.error == Error::too_large) {  // a receipt does not tell whether it was carried out
      status = {Code::unknown,
                "quorate: the answer is too large for a signed request; a write may have been carried out"};
    }
    pending.done(verdict_of({0, std::move(status), cluster_, result.revision, result.body.str()}));
  }
  end_batch(std::move(again));
}

// The cause may be an outdated identity, or a single command. Each command gets one more try by itself.
void Session::refused(const Status& refusal) {
  identities_.erase(token());
  if (sent_.front().alone) return fail(refusal);
  for (Pending& pending : sent_) pending.alone = true;
  end_batch(std::move(sent_));
}

void Session::fail(const Status& status) {
  for (const Pending& pending : sent_) pending.done(std::unexpected(status));
  end_batch({});
}

void Session::end_batch(std::vector<Pending> again) {
  sent_.clear();
  batch_.commands.clear();
  for (; !again.empty(); again.pop_back()) {
    queued_bytes_ += again.back().command.size();
    queue_.push_front(std::move(again.back()));
  }
  busy_ = false;
  wake();
}

}  // namespace quorate::proxy
