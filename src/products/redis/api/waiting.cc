// A blocking command stays at the head of the queue, and is attempted again and again (model/blocking.h).
// Between two attempts the conversation is asleep, until a key is ready or its timer fires.
#include <algorithm>
#include <utility>

#include "redis/api/conversation.h"

namespace quorate::api::redis {
namespace {

using models::redis::Attempt;

// Before a client takes an element that it has left to another, whose node may have died.
constexpr auto patience_with_others = 1s;
// An attempt after so long keeps the client's place, and finds out whether this node still has a quorum.
constexpr auto longest_sleep = models::redis::queue_lifetime / 3;
constexpr std::uint64_t longest_timeout_ms = std::uint64_t{1} << 42U;  // more would overflow the clock

}  // namespace

Request Conversation::next_attempt() {
  const Request& request = queue_.front().request;
  if (!blocking_) {
    blocking_ = std::make_unique<Blocking>(*connection_.hub().io);
    blocking_->token = port_.random();
    blocking_->ticket = port_.audience->next_ticket();
    blocking_->command = request.words.str();
    std::vector<std::string_view> words;
    models::redis::unpack(request.words.view(), words);
    const std::string_view name = models::redis::find_spec(words[0])->name;
    blocking_->has_place = name.starts_with('b');
    // From now on, since a key may become ready before the answer to this attempt is here.
    for (const std::string_view key : models::redis::awaited_keys(name, words)) {
      const std::string& its =
          blocking_->keys.emplace_back(static_cast<char>(request.database) + std::string(key));
      port_.audience->blocked[its][blocking_->ticket] = this;
    }
  }
  blocking_->woken = false;
  const auto kind =
      http::Clock::now() >= blocking_->overtake_at ? Attempt::Kind::overtaking : Attempt::Kind::plain;
  return {Request::Kind::blocking, request.database, request.resp3,
          models::redis::words_of_attempt({blocking_->token, kind}, blocking_->command)};
}

// False: the outcome is for the client.
bool Conversation::keeps_waiting(const replica::Outcome<models::redis::Result>& outcome) {
  auto blocked = outcome ? models::redis::blocked_in(outcome->replies) : std::nullopt;
  if (!blocked) {
    end_blocking();
    return false;
  }
  Blocking& its = *blocking_;
  const auto now = http::Clock::now();
  if (blocked->timeout_ms != 0) {
    const std::chrono::milliseconds timeout(std::min(blocked->timeout_ms, longest_timeout_ms));
    its.deadline = std::min(its.deadline, its.begun + timeout);
  }
  if (!blocked->command.empty()) its.command = std::move(blocked->command);
  its.overtake_at =
      blocked->deferred ? std::min(its.overtake_at, now + patience_with_others) : Blocking::never;
  its.renew_at = now + longest_sleep;
  its.asleep = true;
  check_blocking();
  return true;
}

void Conversation::wake() {
  if (!std::exchange(blocking_->woken, true) && blocking_->asleep) check_blocking_at(http::Clock::now());
}

void Conversation::check_blocking_at(http::Clock::time_point when) {
  blocking_->timer.expires_at(when);
  blocking_->timer.async_wait([this, alive = alive_](const boost::system::error_code& cancelled) {
    if (cancelled || !*alive) return;
    check_blocking();
    advance();
  });
}

void Conversation::check_blocking() {
  if (!blocking_ || !blocking_->asleep) return;
  Blocking& its = *blocking_;
  const auto now = http::Clock::now();
  const bool gone = input_ended_ || shutting_down_;
  if (!gone && now < its.deadline) {
    const auto next = std::min(its.overtake_at, its.renew_at);
    its.asleep = !its.woken && now < next;
    if (its.asleep) check_blocking_at(std::min(next, its.deadline));
    return;
  }
  const Request request = queue_.front().request;
  if (its.has_place) {
    models::redis::Batch batch = port_.new_batch();
    batch.requests.push_back(
        {Request::Kind::blocking, request.database, false,
         models::redis::words_of_attempt({its.token, Attempt::Kind::leaving}, its.command)});
    port_.backend.write(std::move(batch), [](const auto&) {});  // if it fails, the next client overtakes
  }
  end_blocking();
  connection_.flush_soon();
  if (gone) return hang_up();
  settle_first(request.resp3 ? Bytes::literal("_\r\n") : Bytes::literal("*-1\r\n"));
}

void Conversation::end_blocking() {
  const auto ended = std::exchange(blocking_, nullptr);
  if (!ended) return;
  for (const std::string& key : ended->keys) {
    Audience::remove(port_.audience->blocked, key, ended->ticket);
    if (ended->woken) port_.audience->wake(key, 1);  // what it was woken for is left to the next client
  }
}

}  // namespace quorate::api::redis
