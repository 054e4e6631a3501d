#include "etcd/shard/line.h"

#include <utility>

#include "core/codec.h"

namespace quorate::shard {

void Line::stir() {
  const Instant now = reach_.host.now();
  if (std::exchange(first_, own().first()) != own().first()) first_since_ = now;
  if (first_ != 0 && !waiters_.empty() && now - first_since_ >= reach_.settings.patience) {
    first_since_ = now;
    reach_.finish(first_);
  }
  for (Promise<Nothing>& waiter : std::exchange(waiters_, {})) waiter({});
}

void Line::close() {
  std::exchange(waiters_, {}).clear();
  std::exchange(refused_, {}).clear();
}

Future<bool> Line::await_turn(Revision place, Instant deadline) {
  while (own().first() != place) {
    const bool lost = !reach_.root.transactions().contains(place) || place <= own().last_held();
    if (lost || reach_.root.sharded() || reach_.host.now() >= deadline) co_return false;
    co_await stirred();
  }
  co_return true;
}

// A later holder came after the read, which need not wait for it.
Future<bool> Line::await_readable() {
  const Revision holder = own().last_held();
  for (const Instant deadline = reach_.deadline(); own().released() < holder;) {
    if (reach_.host.now() >= deadline) co_return false;
    co_await stirred();
  }
  co_return true;
}

Future<Result> Line::write(Bytes command) {
  refused_.push_back({std::move(command), reach_.deadline()});
  Future<Result> written = refused_.back().done.future();
  if (!writing_) write_all();
  return written;
}

// The writes of this node share a place, which holds nothing. While it is the first, nobody else does either.
Future<Nothing> Line::write_all() {
  writing_ = true;
  while (!refused_.empty()) {
    co_await reach_.host.after(Duration());
    const Instant deadline = refused_.front().deadline;
    RootCommand command = Hold();
    const auto placed = co_await reach_.tell(command, deadline);
    const Revision place = placed && placed->open ? placed->open->revision : 0;
    if (place != 0) co_await await_turn(place, deadline);
    if (place == 0) co_await reach_.host.after(5ms);
    std::vector<Future<Nothing>> writes;
    for (Refused& write : std::exchange(refused_, {})) writes.push_back(write_again(std::move(write)));
    command = Resolve{place};
    co_await all_of(std::move(writes));
    if (place != 0) reach_.tell(command, reach_.deadline());
  }
  writing_ = false;
  co_return Nothing();
}

Future<Nothing> Line::write_again(Refused write) {
  const Host::Answer answer = co_await reach_.host.propose(write.command);
  Result result = answer ? codec::decode<Result>(*answer).value_or(no_sequencer()) : no_sequencer();
  if (result.error != Error::sharded || reach_.root.sharded()) {
    write.done(std::move(result));
  } else if (reach_.host.now() < write.deadline) {
    refused_.push_back(std::move(write));
  } else {
    write.done({Error::unavailable, 0,
                Bytes::literal("quorate: transactions across keyspaces have held this keyspace for too long; "
                               "nothing was written")});
  }
  co_return Nothing();
}

}  // namespace quorate::shard
