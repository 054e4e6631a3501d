#include "redis/api/conversation.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "redis/api/left_out.h"

namespace quorate::api::redis {
namespace {

namespace flag = models::redis::flag;

constexpr std::size_t requests_of_a_batch = 4096;
constexpr std::size_t bytes_of_a_batch = 256U << 10U;
constexpr std::size_t stranger_bytes = 16U << 10U;  // of a command before the login

}  // namespace

std::span<const Conversation::Own> Conversation::own_commands() {
  static constexpr Own all[] = {
      {{"auth", -2, before_login}, &Conversation::auth},
      {{"client", -2}, &Conversation::client},
      {{"command", -1}, &Conversation::command},
      {{"config", -2, after_others}, &Conversation::config},
      {{"discard", 1, in_transaction}, &Conversation::discard},
      {{"exec", 1, in_transaction}, &Conversation::exec},
      {{"hello", -1, before_login}, &Conversation::hello},
      {{"info", -1, after_others}, &Conversation::info},
      {{"multi", 1, in_transaction}, &Conversation::multi},
      {{"psubscribe", -2, after_others | flag::added}, &Conversation::subscribe},
      {{"pubsub", -2, after_others | flag::added}, &Conversation::pubsub},
      {{"punsubscribe", -1, after_others | flag::added}, &Conversation::unsubscribe},
      {{"quit", -1, before_login | in_transaction}, &Conversation::quit},
      {{"quorate", -2, after_others}, &Conversation::administer},
      {{"reset", 1, before_login | in_transaction}, &Conversation::reset},
      {{"role", 1}, &Conversation::role},
      {{"select", 2}, &Conversation::select},
      {{"ssubscribe", -2, after_others | flag::added, 1, -1, 1}, &Conversation::subscribe},
      {{"subscribe", -2, after_others | flag::added}, &Conversation::subscribe},
      {{"sunsubscribe", -1, after_others | flag::added, 1, -1, 1}, &Conversation::unsubscribe},
      {{"time", 1, after_others}, &Conversation::time},
      {{"unsubscribe", -1, after_others | flag::added}, &Conversation::unsubscribe},
      {{"wait", 3, after_others | flag::added}, &Conversation::wait},
      {{"watch", -2, in_transaction, 1, -1, 1}, &Conversation::watch},
  };
  return all;
}

Conversation::Conversation(Port& port, http::Connection& connection)
    : port_(port),
      connection_(connection),
      id_(++port.counts.connections),
      begun_(http::Clock::now()),
      logged_in_(port.settings.password.empty()) {
  port_.conversations.emplace(id_, this);
}

Conversation::~Conversation() {
  *alive_ = false;
  end_backup();
  end_blocking();
  end_subscriptions();
  port_.conversations.erase(id_);
  port_.backlog->bytes -= counted_unread_;
  connection_.hub().arriving -= counted_arriving_;
}

bool Conversation::received(std::string_view data) {
  if (!std::exchange(heard_, true) && tls::looks_like_tls(data))
    drop("it speaks TLS, and this port does not");
  if (input_.empty()) hear(data);
  if (!ended_) input_ += data;
  advance();
  return true;
}

bool Conversation::produce(std::string& out, std::size_t about) {
  unread_ -= output_.take(out, about);
  advance();
  return true;
}

bool Conversation::over() const {
  const bool heard_all = ended_ || (input_ended_ && input_.empty() && deferred_ == nullptr);
  return heard_all && queue_.empty() && !waiting_ && unread_ == 0;
}

// What a client has sent is executed, also if it does not wait for the replies.
// But a client that has gone must not be given an element later.
bool Conversation::outlives_input() {
  if (std::exchange(input_ended_, true)) return false;
  check_blocking();
  return !over();
}

void Conversation::begin_shutdown() {
  ended_ = shutting_down_ = true;
  if (blocking_ && blocking_->asleep) check_blocking_at(http::Clock::now());
}

// Hears and submits for as long as either gets anywhere. A backend may answer from within.
void Conversation::advance() {
  if (std::exchange(advancing_, true)) return;
  for (bool submitted = true; submitted;) {
    std::string_view rest = input_;
    hear(rest);
    input_.erase(0, ended_ ? input_.size() : input_.size() - rest.size());
    submitted = in_flight_ == 0 && !queue_.empty() && !crowded() && !(blocking_ && blocking_->asleep);
    if (submitted) submit();
  }
  advancing_ = false;
  if (input_.empty()) input_.shrink_to_fit();
  count_memory();
  const bool pause = !input_.empty();
  if (pause != std::exchange(paused_, pause) && !input_ended_)
    pause ? connection_.transport().pause_reading() : connection_.transport().resume_reading();
}

void Conversation::count_memory() {
  http::Hub& hub = connection_.hub();
  port_.backlog->bytes += unread_ - std::exchange(counted_unread_, unread_);
  const std::size_t arriving =
      reader_.held() + queued_bytes_ + watching_.bytes + (transaction_ ? transaction_->commands.size() : 0);
  const bool grew = arriving > counted_arriving_;
  hub.arriving += arriving - std::exchange(counted_arriving_, arriving);
  if (grew && hub.arriving > hub.limits.max_arriving && arriving > 4 * bytes_of_a_batch && !ended_) {
    reply_.error("ERR too many large commands are arriving at this node at once");
    send_reply();
    connection_.struck(http::limit::arriving);
    ended_ = true;
  }
}

// Clients write a whole pipeline before they read, so much may wait for them.
bool Conversation::crowded() const {
  return unread_ >=
         (port_.backlog->full() ? http::Backlog::lean : connection_.hub().limits.max_queued_output);
}

bool Conversation::may_hear() const {
  return !ended_ && !waiting_ && !crowded() && queue_.size() < 2 * requests_of_a_batch &&
         queued_bytes_ < 2 * bytes_of_a_batch;
}

void Conversation::hear(std::string_view& input) {
  using Read = RequestReader::Read;
  while (may_hear() && (deferred_ != nullptr ? queue_.empty() : !input.empty())) {
    if (const Own* own = std::exchange(deferred_, nullptr)) {
      (this->*own->run)(reader_.words());
    } else {
      const std::size_t most = logged_in_ ? port_.settings.max_request_bytes : stranger_bytes;
      const Read read = reader_.read(input, most);
      if (read == Read::command) dispatch();
      if (read == Read::too_large && !logged_in_) refuse("NOAUTH Authentication required.");
      if (read == Read::too_large && logged_in_)
        refuse(fmt::format("ERR a command may have at most {} bytes (max_request_bytes)", most));
      if (read == Read::broken) {
        reply_.error("ERR Protocol error: " + reader_.error());
        ended_ = true;
      }
    }
    send_reply();
    if (deferred_ == nullptr) reader_.release();
  }
}

void Conversation::dispatch() {
  const Words words = reader_.words();
  // A web page can make a browser send any lines to this port, but only behind one of these.
  if (is(words[0], "post") || is(words[0], "host:"))
    return drop("it speaks HTTP, and this port is for Redis's clients");
  ++port_.counts.commands;
  const models::redis::Spec* spec = models::redis::find_spec(words[0]);
  if (spec == nullptr || spec->has(flag::internal)) {
    const auto all = own_commands();
    const auto own = std::ranges::find_if(all, [&words](const Own& each) { return is(words[0], each.name); });
    if (!admits(own == all.end() ? nullptr : &*own, words)) return;
    if (answers_as_subscriber(*own, words) || (port_.settings.merges && refuses_added(*own))) return;
    if (refuses_to_merge(*own, own->has(in_transaction) && !own->has(before_login))) return;
    if (transaction_ && !own->has(in_transaction))
      return refuse("ERR Command not allowed inside a transaction. Send it before MULTI");
    if (own->has(after_others)) {
      deferred_ = &*own;
    } else {
      (this->*own->run)(words);
    }
    return;
  }
  if (!admits(spec, words)) return;
  if (answers_as_subscriber(*spec, words) || refuses_added(*spec)) return;
  if (refuses_to_merge(*spec, port_.settings.merges && needs_log(*spec, words))) return;
  if (spec->name.ends_with("publish")) {
    const std::string name = "counted-" + std::string(spec->name);
    const std::string receivers =
        std::to_string(port_.audience->receivers(words[1], spec->name == "spublish"));
    return accept(models::redis::packed(std::array<std::string_view, 4>{name, words[1], words[2], receivers}),
                  spec->flags);
  }
  if (!transaction_ && spec->name == "unwatch") watching_ = {};
  if (!transaction_ && spec->name == "ping" && port_.cut_off())
    return reply_.error(error_for(replica::Failure::no_leader));
  if (!transaction_ && spec->handler.stateless != nullptr) return spec->handler.stateless(words, reply_);
  const bool waits = spec->has(flag::blocks) && !models::redis::awaited_keys(spec->name, words).empty();
  accept(reader_.packed(), waits ? spec->flags : spec->flags & ~flag::blocks);
}

void Conversation::accept(std::string_view command, unsigned flags) {
  if (transaction_) return add_to_transaction(command, flags);
  enqueue({Request::Kind::command, database_, reply_.resp3, Bytes::copy(command)}, flags, command.size());
}

// A member of release 0.3 would answer such a command with an error, and its state would then differ.
bool Conversation::refuses_added(const Signature& command) {
  if (!command.has(flag::added)) return false;
  if (port_.settings.merges) {
    refuse(
        fmt::format("ERR '{}' is not available under gossip, which has only strings, counters, hashes and "
                    "sets. Use a keyspace with protocol raft for it",
                    command.name));
    return true;
  }
  const auto able = port_.backend.all_have_added_commands();
  if (!able)
    refuse(fmt::format("ERR '{}' needs release 0.4 at every member: {}", command.name, able.error()));
  return !able;
}

bool Conversation::admits(const Signature* command, Words words) {
  if (command == nullptr) {
    refuse(unknown_command(words));
  } else if (!command->takes(words.size())) {
    refuse(fmt::format("ERR wrong number of arguments for '{}' command", command->name));
  } else if (!logged_in_ && !command->has(before_login)) {
    refuse("NOAUTH Authentication required.");
  } else {
    return true;
  }
  return false;
}

// A client may send a whole transaction before it reads the reply to MULTI, in any number of packets. So all
// commands are refused until EXEC or DISCARD: the client does not expect them to be run one by one.
bool Conversation::refuses_to_merge(const Signature& command, bool needs_log) {
  if (port_.backend.best_effort()) {
    const bool refused = command.name == "watch" || (transaction_ && command.has(flag::walks));
    if (refused)
      refuse(fmt::format(
          "ERR '{}' can not be part of a transaction under gossip. Use a keyspace with protocol raft for it",
          command.name));
    return refused;
  }
  if (!port_.settings.merges || command.has(before_login) || !(needs_log || transaction_)) return false;
  const bool with_options = command.name == "set" || command.name == "delex";
  reply_.error(fmt::format(
      "{} can not be atomic under gossip, where both sides of a partition take writes. Use a keyspace with "
      "protocol raft for it{}",
      transaction_ ? std::string(command.name == "exec" ? "EXECABORT" : "ERR") + " a transaction"
                   : fmt::format("ERR '{}'{}", command.name, with_options ? " with a condition or GET" : ""),
      command.name == "multi" ? ". All commands are refused until EXEC or DISCARD" : ""));
  if (command.name == "multi") transaction_ = Transaction();
  if (command.name == "exec" || command.name == "discard") transaction_.reset();
  return true;
}

void Conversation::refuse(std::string_view error) {
  reply_.error(error);
  if (transaction_) transaction_->refused = true;
}

void Conversation::enqueue(Request request, unsigned flags, std::size_t bytes) {
  queued_bytes_ += bytes;
  queue_.push_back({std::move(request), flags, bytes});
}

// Reads go through the log with the writes around them, unless they are slow: every node would do them.
void Conversation::submit() {
  models::redis::Batch batch = port_.new_batch();
  batch.r = r_;
  batch.w = w_;
  batch.n = n_;
  batch.requests.reserve(std::min(queue_.size(), requests_of_a_batch));
  constexpr unsigned apart = flag::writes | flag::slow;
  unsigned flags = 0;
  std::size_t bytes = 0;
  for (const Queued& each : queue_) {
    flags |= each.flags;
    const bool blocks = (each.flags & flag::blocks) != 0;  // it goes alone
    if (!batch.requests.empty() && (blocks || (flags & apart) == apart)) break;
    batch.requests.push_back(blocks ? next_attempt() : each.request);
    bytes += each.bytes;
    if (blocks || batch.requests.size() == requests_of_a_batch || bytes >= bytes_of_a_batch) break;
  }
  in_flight_ = batch.requests.size();
  const bool writes = std::any_of(queue_.begin(), queue_.begin() + std::ssize(batch.requests),
                                  [](const Queued& each) { return (each.flags & flag::writes) != 0; });
  auto done = [this, alive = alive_](const replica::Outcome<models::redis::Result>& outcome) {
    if (*alive) answered(outcome);
  };
  writes ? port_.backend.write(std::move(batch), std::move(done))
         : port_.backend.read(std::move(batch), std::move(done));
}

void Conversation::answered(const replica::Outcome<models::redis::Result>& outcome) {
  const std::size_t asked = std::exchange(in_flight_, 0);
  connection_.flush_soon();
  if (queue_.empty()) return;  // the client was dropped
  if (blocking_ && keeps_waiting(outcome)) return advance();
  if (!outcome || outcome->ends.empty()) {
    ++port_.counts.failed_batches;
    Reply error;
    error.error(outcome ? "ERR this node could not execute the command" : error_for(outcome.error()));
    const Bytes text = Bytes::adopt(std::move(error.text));
    for (std::size_t i = 0; i < asked; ++i) {
      if (queue_.front().request.kind == Request::Kind::watch) watching_.failed = true;
      settle_first(text);
    }
  } else if (port_.backlog->flooded() && outcome->replies.size() > http::Backlog::small) {
    drop("too many replies wait for clients that do not read");
  } else {
    std::uint32_t begin = 0;
    for (const std::uint32_t end : outcome->ends) {
      const Bytes reply = outcome->replies.slice(begin, end - begin);
      queue_.front().request.kind == Request::Kind::watch ? note_watched(reply) : settle_first(reply);
      begin = end;
    }
  }
  advance();
}

void Conversation::settle_first(const Bytes& reply) {
  Queued& first = queue_.front();
  if (first.request.kind == Request::Kind::watch) waiting_ = false;
  output_.put(reply);
  output_.put(first.behind);
  unread_ += reply.size() + first.behind.size();
  queued_bytes_ -= first.bytes + first.behind.size();
  queue_.pop_front();
}

void Conversation::send_reply() {
  if (reply_.text.empty()) return;
  if (queue_.empty()) {
    output_.put(reply_.text);
    unread_ += reply_.text.size();
    connection_.flush_soon();
  } else {
    queue_.back().behind += reply_.text;
    queued_bytes_ += reply_.text.size();
  }
  reply_.text.clear();
  if (reply_.text.capacity() > http::Backlog::tiny) reply_.text.shrink_to_fit();
}

// Without another word, and without what it has asked for.
void Conversation::drop(const std::string& why) {
  connection_.hub().report(connection_.transport().remote(), why);
  output_ = {};
  unread_ = 0;
  hang_up();
}

void Conversation::hang_up() {
  if (blocking_) blocking_->asleep = false;  // so that its timer does nothing
  queue_.clear();
  queued_bytes_ = 0;
  waiting_ = false;
  ended_ = true;
  connection_.flush_soon();
}

}  // namespace quorate::api::redis
