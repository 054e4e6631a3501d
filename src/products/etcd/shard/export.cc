#include "etcd/shard/export.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/codec.h"
#include "etcd/shard/history.h"
#include "storage/memory_engine.h"

namespace quorate::shard {
namespace {

constexpr int most_waits_of_an_export = 15;

// Without what only a sequencer has.
std::shared_ptr<const storage::Reader> copy_root(const Sequencer& root) {
  const std::shared_ptr<storage::Engine> engine = storage::make_memory_engine();
  storage::Transaction txn(*engine);
  etcd::State state = root.state();
  for (const auto table : {etcd::table::leases, etcd::table::meta}) {
    const auto row = root.rows().cursor(table);
    for (row->seek({}); row->valid(); row->next()) txn.put(table, row->key(), Bytes::copy(row->value()));
  }
  etcd::for_each_extension_row(root.rows(), "", [&](std::string_view name, const Bytes&) {
    etcd::set_extension_row(state, txn, name, {});
  });
  state.compacted = root.kept();
  etcd::save_state(state, txn);
  return engine;
}

Future<Nothing> keep_history(Reach& reach, std::uint64_t reader, std::weak_ptr<Export> owner) {
  for (Instant told = reach.host.now(); !owner.expired();) {
    co_await reach.host.after(100ms);
    if (reach.host.now() - told < reach.settings.timeout) continue;
    told = reach.host.now();
    const RootCommand again = KeepHistory{reader};
    co_await reach.tell(again, reach.deadline());
  }
  const RootCommand done = KeepHistory{reader, true};
  co_await reach.tell(done, reach.deadline());
  co_return Nothing();
}

Result history_given_up() {
  return refusal(
      "this node lost touch with the keyspace, and shards have compacted their history: take the snapshot "
      "again");
}

}  // namespace

Future<Or<std::shared_ptr<Export>>> Export::begin(Reach& reach) {
  const RootCommand keep = KeepHistory();
  for (int tries = 0; tries < most_waits_of_an_export && reach.root.sharded(); ++tries) {
    const auto told = co_await reach.tell(keep, reach.deadline());
    if (!told) co_return std::unexpected(no_sequencer());
    if (reach.root.readers().contains(told->number)) {
      auto made = std::make_shared<Export>(reach, told->number);
      keep_history(reach, told->number, made);
      co_return made;
    }
    co_await reach.host.after(reach.settings.patience);
  }
  co_return std::unexpected(refusal(
      reach.root.readers().size() >= most_snapshots
          ? "too many snapshots are being taken: try again when one is over"
          : "keys are moving between the first group and shards: take the snapshot again in a moment"));
}

Export::Export(Reach& reach, std::uint64_t reader)
    : reach_(reach),
      reader_(reader),
      at_(reach.root.revision()),
      floor_(reach.root.kept()),
      rest_(copy_root(reach.root)) {}

// A shard answers when it has finished the compaction before this export, which may take a while.
Future<Result> Export::fetch(ShardId shard) {
  const AskHistory history{{}, from_, true, floor_, static_cast<std::uint32_t>(reach_.root.count())};
  for (int tries = 0; tries < most_waits_of_an_export && reach_.root.serves(shard); ++tries) {
    const Reply reply = co_await reach_.ask(shard, reach_.query_of(shard, at_, history), reach_.deadline());
    if (!reach_.root.serves(shard)) break;
    if (reply.status == Status::silent && !reach_.is_silent(shard)) continue;
    auto page = codec::decode<Page>(reply.body);
    if (reply.status != Status::done || !page) break;
    if (reply.standing.compacted > floor_) co_return history_given_up();
    pages_[shard] = *std::move(page);
    co_return Result();
  }
  co_return reach_.root.serves(shard) ? reach_.unanswered(shard, false) : Result();
}

// Shards may be replaced meanwhile. The new ones have the same history.
Future<Or<Export::Part>> Export::next() {
  for (;;) {
    if (!reach_.root.readers().contains(reader_)) co_return std::unexpected(history_given_up());
    std::erase_if(pages_, [this](const auto& each) {
      return !reach_.root.serves(each.first) || each.second.next <= from_;
    });
    std::vector<Future<Result>> fetching;
    for (const Shard* shard : reach_.root.shards()) {
      if (!pages_.contains(shard->id)) fetching.push_back(fetch(shard->id));
    }
    if (fetching.empty()) break;
    const std::vector<Result> results = co_await all_of(std::move(fetching));
    for (const Result& result : results) {
      if (result.error != Error::none) co_return std::unexpected(result);
    }
  }
  from_ =
      std::ranges::min_element(pages_, {}, [](const auto& each) { return each.second.next; })->second.next;
  Part part{.last = from_.revision > at_};
  for (const Shard* shard : reach_.root.shards()) {
    std::vector<Event>& events = pages_.at(shard->id).events;
    const auto later = std::ranges::lower_bound(events, from_, {}, &Event::at);
    std::move(events.begin(), later, std::back_inserter(part.events));
    events.erase(events.begin(), later);
  }
  std::ranges::stable_sort(part.events, {}, &Event::at);
  for (Event& event : part.events) last_ = event.at = behind(last_, event.at);
  if (part.last) {
    pages_.clear();
    from_ = last_ = Position();
  }
  co_return part;
}

}  // namespace quorate::shard
