#include "etcd/shard/reshaper.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "etcd/shard/history.h"

namespace quorate::shard {
namespace {

using Step = StepReshape::Step;

// What is left to copy at the switch is what the keys wait for.
constexpr std::int64_t few_events = 256;
constexpr int most_rounds = 8;
constexpr int timeouts_until_cancel = 8;

// The pages of many shards together may be more than one command takes.
void shorten(Page& page) {
  constexpr std::size_t most_bytes = 1U << 20U;
  std::size_t bytes = 0;
  for (std::size_t i = 1; i < page.events.size(); ++i) {
    bytes += page.events[i].key.size() + page.events[i].tail.size();
    if (bytes <= most_bytes || page.events[i].at == page.events[i - 1].at) continue;
    page.next = page.events[i].at;
    return page.events.resize(i);
  }
}

}  // namespace

Future<std::string> Reshaper::reshape(BeginReshape begin) {
  if (!root_.sharded()) {
    std::string objection = co_await reach_.host.permit_shards();
    if (!objection.empty()) co_return objection;
  }
  const bool home = begin.home;
  const auto begun = co_await reach_.tell(std::move(begin), reach_.deadline());
  if (!begun) co_return "the keyspace has no leader";
  if (begun->number == 0 && home && !root_.readers().empty())
    co_return "a snapshot is being taken: try again when that is over";
  if (begun->number == 0)
    co_return root_.reshape()
        ? "shards are being split or merged: try again when that is over"
        : fmt::format("the shards have changed meanwhile, or would be more than {}", most_shards);
  while (root_.reshape() && root_.reshape()->number() == begun->number) {
    tend();
    co_await reach_.host.after(20ms);
  }
  const bool done = home ? !root_.sharded() : root_.knows(begun->number);
  if (!done && home && trouble_.empty()) co_return "it was given up: the log of the leader says why";
  co_return done ? std::string() : trouble_;
}

void Reshaper::tend() {
  if (!driving_ && root_.reshape()) drive(*root_.reshape());
}

Future<Nothing> Reshaper::drive(Reshape reshape) {
  driving_ = true;
  if (std::exchange(number_, reshape.number()) != reshape.number()) {
    copied_.assign(reshape.targets.size(), Position());
    moved_ = reach_.host.now();
    trouble_.clear();
  }
  std::string trouble;
  if (reshape.switched == 0) trouble = co_await fill(reshape);
  if (is_current(reshape) && root_.reshape()->switched != 0) trouble = co_await finish(*root_.reshape());
  if (!trouble.empty() && is_current(reshape)) {
    if (std::exchange(trouble_, trouble) != trouble) reach_.host.warn("new shards have to wait: " + trouble);
    // Other shards may need to be split. After the switch, the sequencer cancels only the way home, for
    // which the writes of all shards wait.
    const bool stops_all = reshape.home && root_.reshape()->switched != 0;
    if (stops_all || reach_.host.now() - moved_ > timeouts_until_cancel * reach_.settings.timeout)
      co_await step(reshape, Step::cancel);
    co_await reach_.host.after(reach_.settings.patience);
  }
  driving_ = false;
  co_return Nothing();
}

Future<bool> Reshaper::step(const Reshape& reshape, Step step) {
  const RootCommand command = StepReshape{reshape.number(), step};
  const auto told = co_await reach_.tell(command, reach_.deadline());
  co_return told.has_value();
}

// A sweep could remove a deletion after the put before it was copied.
Future<std::string> Reshaper::await_sweep(ShardId source, Revision floor) {
  for (Instant deadline = reach_.deadline(); reach_.host.now() < deadline;) {
    Reply reply = co_await reach_.force(source, floor, deadline);
    while (reply.status != Status::silent && reply.standing.sweeping) {
      ShardCommand sweep = SweepOn();
      reply = co_await reach_.send(source, std::move(sweep), reach_.deadline());
      if (reply.status == Status::done) moved_ = reach_.host.now();
    }
    if (reply.status == Status::gone || reply.status == Status::silent) break;
    if (reply.standing.compacted >= floor) co_return std::string();
    co_await reach_.host.after(20ms);
  }
  co_return fmt::format("shard {} does not answer", source);
}

Future<std::string> Reshaper::fill(Reshape reshape) {
  std::vector<Future<std::string>> begun;
  for (const Shard& target : reshape.targets) {
    if (!reshape.home) begun.push_back(reach_.host.create_group(target.id));
  }
  for (const ShardId source : reshape.sources) begun.push_back(await_sweep(source, reshape.floor));
  const std::vector<std::string> troubles = co_await all_of(std::move(begun));
  for (const std::string& trouble : troubles) {
    if (!trouble.empty()) co_return trouble;
  }
  while (is_current(reshape) && reshape.sources.empty() && root_.state().sweep_to != 0)
    co_await reach_.host.after(20ms);
  std::int64_t events = few_events + 1;
  for (int round = 0; round < most_rounds && (round < 2 || events > few_events); ++round) {
    if (!is_current(reshape) || root_.reshape()->switched != 0) co_return std::string();
    events = co_await copy_all(reshape, root_.revision());
    if (events < 0) co_return "a shard, old or new, does not answer";
  }
  co_await step(reshape, Step::switch_over);
  co_return std::string();
}

Future<std::string> Reshaper::finish(Reshape reshape) {
  for (int round = 0; round < most_rounds && is_current(reshape); ++round) {
    const std::int64_t events =
        co_await copy_all(reshape, reshape.home ? root_.revision() : reshape.switched);
    if (events < 0) co_return "a shard, old or new, does not answer";
    co_await step(reshape, Step::finish);
    if (!reshape.home || !is_current(reshape)) break;
    // All shards are past these, but their coordinators may have died before they said so.
    for (const auto& [revision, open] : root_.transactions()) reach_.finish(revision);
  }
  co_return reshape.home&& is_current(reshape) ? "transactions stay open, or leases end too fast" : "";
}

Future<std::int64_t> Reshaper::copy_all(const Reshape& reshape, Revision upto) {
  std::vector<Future<std::int64_t>> copies;
  for (std::size_t i = 0; i < reshape.targets.size(); ++i)
    copies.push_back(copy(reshape, i, upto, copied_[i]));
  const std::vector<std::int64_t> events = co_await all_of(std::move(copies));
  co_return std::ranges::min(events) < 0 ? -1 : std::ranges::max(events);
}

// A target takes a page only where the one before it ended, and tells where that is.
Future<std::int64_t> Reshaper::copy(const Reshape& reshape, std::size_t target, Revision upto,
                                    Position& from) {
  const Shard& shard = reshape.targets[target];
  for (std::int64_t events = 0; is_current(reshape);) {
    const AskHistory history{shard.span, from, true, reshape.floor,
                             static_cast<std::uint32_t>(reshape.sources.size())};
    std::expected<Page, Reply> page;
    if (reshape.sources.empty()) {
      page = read_page(root_.rows(), history, upto, 0);
    } else {
      page = co_await reach_.page(reshape.sources, history, upto, 0, reach_.deadline());
    }
    if (!page || !is_current(reshape)) break;
    events += std::ssize(page->events);
    const bool all = page->next.revision > upto;
    const std::optional<Standing> stands = co_await hand(reshape, shard.id, from, *std::move(page), all);
    if (!stands) break;
    if (std::exchange(from, stands->copied) != stands->copied) moved_ = reach_.host.now();
    if (reshape.switched != 0 && !reshape.home ? stands->closed != 0 : from.revision > upto) co_return events;
  }
  co_return -1;
}

Future<std::optional<Standing>> Reshaper::hand(const Reshape& reshape, ShardId target, Position from,
                                               Page page, bool all) {
  if (reshape.home) {
    shorten(page);
    RootCommand bring = BringHome{reshape.number(), from, page.next, std::move(page.events)};
    const auto told = co_await reach_.tell(std::move(bring), reach_.deadline());
    if (!told || !is_current(reshape)) co_return std::nullopt;
    co_return Standing{.copied = root_.reshape()->copied};
  }
  ShardCommand adopt = Adopt{from, page.next, std::move(page.events), all ? reshape.switched : 0};
  const Reply reply = co_await reach_.send(target, std::move(adopt), reach_.deadline());
  if (reply.status != Status::done) co_return std::nullopt;
  co_return reply.standing;
}

}  // namespace quorate::shard
