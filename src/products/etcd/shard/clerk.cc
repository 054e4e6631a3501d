#include "etcd/shard/clerk.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/codec.h"

namespace quorate::shard {
namespace {

constexpr std::size_t most_writes_at_once = 4096;
constexpr std::size_t most_bytes_at_once = 4U << 20U;

}  // namespace

Result as_told(Result result) {
  if (result.error != Error::too_large || result.body.empty()) return result;
  return refusal("the write was carried out, but a shard's part of its answer has more than 32 MiB");
}

Future<Clerk::Written> Clerk::write(ShardId shard, Writing write, std::vector<Tie> ties) {
  queue_.push_back({shard, std::move(write), std::move(ties)});
  Future<Written> written = queue_.back().done.future();
  if (!taking_) take_turns();
  return written;
}

Future<Nothing> Clerk::take_turns() {
  taking_ = true;
  while (!queue_.empty()) {
    co_await reach_.host.after(Duration());  // for the requests that arrive together
    std::map<ShardId, std::vector<Waiting>> batches;
    for (std::size_t n = 0, bytes = 0;
         !queue_.empty() && n < most_writes_at_once && bytes < most_bytes_at_once; ++n) {
      bytes += queue_.front().write.command.size();
      batches[queue_.front().shard].push_back(std::move(queue_.front()));
      queue_.pop_front();
    }
    Take take;
    Instant deadline = Instant::max();
    for (const auto& [shard, batch] : batches) {
      Want want{shard, static_cast<std::uint32_t>(batch.size())};
      for (const Waiting& each : batch) {
        want.ties.insert(want.ties.end(), each.ties.begin(), each.ties.end());
        deadline = std::min(deadline, each.write.deadline);
      }
      take.wants.push_back(std::move(want));
    }
    const auto taken = co_await reach_.tell(std::move(take), deadline);
    std::size_t i = 0;
    for (auto& [shard, batch] : batches) {
      if (taken && i < taken->turns.size()) {
        deliver(taken->turns[i++], std::move(batch));
        continue;
      }
      for (Waiting& each : batch)
        each.done(reach_.host.now() < each.write.deadline ? Written() : no_sequencer());
    }
  }
  taking_ = false;
  co_return Nothing();
}

Future<Nothing> Clerk::deliver(std::optional<Turn> turn, std::vector<Waiting> batch) {
  if (!turn) {
    for (Waiting& each : batch) each.done(std::nullopt);
    co_return Nothing();
  }
  const ShardId shard = batch.front().shard;
  Requests requests;
  std::vector<bool> sent;
  Instant deadline = batch.front().write.deadline;
  for (Waiting& each : batch) {
    const Error error = rights_.judge(each.write.who, each.write.command);
    const bool unjudged = !each.ties.empty() && !each.write.vouched && rights_.restricts(each.write.who);
    sent.push_back(error == Error::none && !unjudged);
    requests.commands.push_back(sent.back() ? each.write.command : Bytes());
    deadline = std::max(deadline, each.write.deadline);
    if (!sent.back()) each.done(error == Error::none ? Written() : Result{error, turn->first - 1, {}});
  }
  Work work{*turn, std::move(requests)};
  const Reply reply = co_await reach_.deliver(shard, std::move(work), deadline);
  auto results = codec::decode<std::vector<Result>>(reply.body).value_or(std::vector<Result>());
  for (std::size_t i = 0; i < batch.size(); ++i) {
    if (!sent[i]) continue;
    if (reply.status == Status::done && i < results.size()) {
      batch[i].done(as_told(std::move(results[i])));
    } else {
      batch[i].done(reply.status == Status::voided ? Written() : reach_.unanswered(shard, reply.doubt));
    }
  }
  co_return Nothing();
}

}  // namespace quorate::shard
