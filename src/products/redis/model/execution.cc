#include "redis/model/execution.h"

#include <algorithm>
#include <utility>

#include "core/codec.h"
#include "redis/model/blocking.h"

namespace quorate::models::redis {
namespace {

constexpr std::size_t replies_of_a_batch = 1U << 20U;  // beyond so many bytes no request is begun
constexpr std::size_t writes_of_a_batch = 16U << 20U;  // likewise
constexpr std::size_t writes_of_a_transaction = 128U << 20U;

bool may_grow(std::string_view command) {
  const Spec* spec = find_spec(take_word(command).value_or(""));
  return spec != nullptr && spec->has(flag::grows);
}

}  // namespace

Execution::Execution(const Store& store, const Batch& batch)
    : store_(store), batch_(batch), rng_(batch.seed), call_{store_, batch_, rng_, reply_}, steps_(run()) {}

Result Execution::take_result() {
  reply_.text.resize(ends_.empty() ? 0 : ends_.back());
  return {Bytes::adopt(std::move(reply_.text)), std::move(ends_)};
}

// Null: the reply is an error. The port lets no such command through, but a member may lie.
const Spec* Execution::prepare(std::string_view command) {
  store_.pace.spend(Pace::of_a_row(command.size()));
  unpack(command, words_);
  const Spec* spec = words_.empty() ? nullptr : find_spec(words_.front());
  if (spec == nullptr || !spec->takes(words_.size()) || (spec->has(flag::writes) && !store_.writable())) {
    reply_.error("ERR the command is malformed");
    return nullptr;
  }
  call_.begin(*spec, words_);
  return spec;
}

// False: it takes steps. Most commands do not, and are spared a coroutine.
bool Execution::execute_at_once(const Spec& spec) {
  if (spec.handler.stateless != nullptr) spec.handler.stateless(words_, reply_);
  if (spec.handler.at_once != nullptr) spec.handler.at_once(call_);
  return spec.handler.in_steps == nullptr;
}

Stepwise<bool> Execution::run() {
  for (const Request& request : batch_.requests) {
    if (reply_.text.size() >= replies_of_a_batch || store_.put_bytes >= writes_of_a_batch) break;
    if (!ends_.empty()) co_await Pause(store_.pace);
    reply_.resp3 = request.resp3;
    call_.reply_begins = reply_.text.size();
    call_.database = request.database % database_count;
    if (request.kind == Request::Kind::watch) {
      co_await watch(request);
    } else if (request.kind == Request::Kind::transaction) {
      co_await transact(request);
    } else if (request.kind == Request::Kind::blocking) {
      co_await attempt(request);
    } else if (call_.full() && may_grow(request.words.view())) {
      reply_.error(out_of_space);
    } else if (const Spec* spec = prepare(request.words.view())) {
      if (!execute_at_once(*spec)) co_await spec->handler.in_steps(call_);
      call_.bound_reply(*spec, call_.reply_begins);
    }
    ends_.push_back(static_cast<std::uint32_t>(reply_.text.size()));
  }
  co_return true;
}

Stepwise<bool> Execution::watch(const Request& request) {
  unpack(request.words.view(), words_);
  std::vector<Watched> seen;
  for (std::size_t i = 1; i < words_.size(); ++i) {
    const bool exists = store_.open(call_.database, words_[i]).exists;
    seen.push_back({call_.database, std::string(words_[i]), store_.state.revision, exists});
    co_await Pause(store_.pace);
  }
  reply_.text += codec::encode(seen).view();
  co_return true;
}

Stepwise<bool> Execution::attempt(const Request& request) {
  std::string_view command = request.words.view();
  const auto asked = take_attempt(command);
  const Spec* spec = prepare(asked ? command : std::string_view());
  if (spec == nullptr) co_return false;
  if (!spec->has(flag::blocks)) co_return call_.fail("ERR the command is malformed");
  Waiter waiter{*asked};
  call_.waiter = &waiter;
  if (asked->kind == Attempt::Kind::leaving) {
    reply_.ok();
  } else if (call_.full() && spec->has(flag::grows)) {
    reply_.error(out_of_space);
  } else {
    if (!execute_at_once(*spec)) co_await spec->handler.in_steps(call_);
    call_.bound_reply(*spec, call_.reply_begins);
  }
  if (waiter.blocked) reply_.text += reply_of(*waiter.blocked);
  // A stream's readers do not take its entries away, and so have no queue.
  const Words keys = spec->name.starts_with('b') ? awaited_keys(spec->name, words_) : Words();
  for (const std::string_view key : keys) {
    update_queue(call_, key);
    co_await Pause(store_.pace);
  }
  call_.waiter = nullptr;
  co_return true;
}

// The quota is asked once, so that it never lets half of a transaction through.
Stepwise<bool> Execution::transact(const Request& request) {
  std::vector<std::string_view> commands;
  unpack(request.words.view(), commands);
  if (call_.full() && std::ranges::any_of(commands, may_grow))
    co_return call_.fail("EXECABORT Transaction discarded because of: " + std::string(out_of_space));
  for (const Watched& watched : request.watched) {
    if (store_.changed(watched)) {
      reply_.null_array();
      co_return false;
    }
    co_await Pause(store_.pace);
  }
  reply_.array(commands.size());
  const std::size_t put_before = store_.put_bytes;
  for (const std::string_view command : commands) {
    const std::size_t begins = reply_.text.size();
    const Spec* spec = prepare(command);
    if (spec != nullptr && spec->has(flag::writes) &&
        store_.put_bytes - put_before >= writes_of_a_transaction) {
      reply_.error("ERR the transaction has written 128 MiB, and writes no more");
    } else if (spec != nullptr) {
      if (!execute_at_once(*spec)) co_await spec->handler.in_steps(call_);
      call_.bound_reply(*spec, begins);
    }
    co_await Pause(store_.pace);
  }
  co_return true;
}

}  // namespace quorate::models::redis
