#include "etcd/shard/merge.h"

#include <algorithm>
#include <queue>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "core/codec.h"
#include "core/one_line.h"
#include "etcd/model/write.h"
#include "etcd/shard/history.h"
#include "etcd/shard/party.h"
#include "etcd/shard/sequencer.h"
#include "etcd/shard/shard_model.h"
#include "registry/pool.h"

namespace quorate::shard {
namespace {

// The history of some keys in one state, read in order.
class HistoryReader {
 public:
  HistoryReader(const storage::Reader& rows, Span span)
      : row_(rows.cursor(etcd::table::history)), span_(std::move(span)) {
    row_->seek({});
    skip_other_keys();
  }

  [[nodiscard]] bool valid() const { return row_->valid(); }
  [[nodiscard]] Position at() const { return etcd::history_position(row_->key()); }
  [[nodiscard]] etcd::EventView event() const { return etcd::decode_event(row_->value()); }
  void next() {
    row_->next();
    skip_other_keys();
  }

 private:
  void skip_other_keys() {
    while (valid() && !span_.contains(event().key)) row_->next();
  }

  std::unique_ptr<storage::Cursor> row_;
  Span span_;
};

std::string keys_in_words(const Span& span) {
  if (span.end.empty())
    return span.begin.empty() ? "all keys" : "the keys from \"" + one_line(span.begin) + "\" on";
  return fmt::format(R"(the keys from "{}" up to "{}")", one_line(span.begin), one_line(span.end));
}

class ShardMerger {
 public:
  ShardMerger(storage::Engine& first_group, const recovery::Sharding::Open& open)
      : engine_(first_group), txn_(first_group), open_(open), state_(etcd::load_state(first_group)) {
    root_.open(first_group, state_);
  }

  recovery::Findings run() {
    if (root_.untouched()) return {};
    Revision compacted = state_.compacted;
    if (root_.sharded()) {
      const Revision revision = state_.revision;
      for (const Shard* shard : root_.shards()) choose_history_of(*shard);
      for (bool emptied = false; !emptied;) emptied = purge_some(state_, txn_);
      adopt_histories();
      state_.revision = std::max({state_.revision, revision, closed_});
      compacted = std::max(compacted, compacted_);
      end_unknown_leases();
      findings_.kept = fmt::format("the keys of {} of {} shards up to revision {}, in one group",
                                   root_.count() - lost_shards_, root_.count(), state_.revision);
    }
    note_open_transactions();
    std::vector<std::string> names;
    etcd::for_each_extension_row(txn_, "",
                                 [&](std::string_view name, const Bytes&) { names.emplace_back(name); });
    for (const std::string& name : names) etcd::set_extension_row(state_, txn_, name, {});
    // Shards and reshapes put sweeps off, so there may be history in front of the last compaction.
    state_.compacted = state_.sweep_to = 0;
    if (compacted != 0) etcd::begin_compaction(state_, compacted);
    etcd::save_state(state_, txn_);
    return std::move(findings_);
  }

 private:
  // A new shard serves only when it has copied all of its sources. Until then, they have its keys.
  void choose_history_of(const Shard& shard) {
    if (const storage::Reader* own = settled(shard.id))
      return (void)histories_.emplace_back(*own, shard.span);
    const auto& reshape = root_.reshape();
    bool whole = reshape && !reshape->home && std::ranges::count(reshape->targets, shard.id, &Shard::id) != 0;
    if (whole && reshape->sources.empty()) histories_.emplace_back(*before_, shard.span);
    for (const ShardId id : whole ? reshape->sources : std::vector<ShardId>()) {
      const storage::Reader* source = settled(id);
      if (source != nullptr) histories_.emplace_back(*source, shard.span);
      whole = whole && source != nullptr;
    }
    if (whole) return;
    ++lost_shards_;
    findings_.losses.push_back(
        fmt::format("No directory has shard {}, so {} are lost.", shard.id, keys_in_words(shard.span)));
  }

  // The state of a shard once it has done all that the first group still has for it. Null if it does not
  // serve.
  const storage::Reader* settled(ShardId id) {
    const auto [known, first] = settled_.try_emplace(id, nullptr);
    storage::Engine* engine = first ? open_(id) : nullptr;
    if (engine == nullptr) return known->second;
    ShardModel model(registry::for_shards());
    model.open(*engine);
    storage::Transaction txn(*engine);
    const auto tell = [&](const ShardCommand& command) {
      return codec::decode<Reply>(model.apply(codec::encode(command), txn)).value().standing;
    };
    Standing standing = tell(SweepOn());
    if (standing.closed == 0) return nullptr;
    Deliver endings;
    if (const auto waiting = root_.endings().find(id); waiting != root_.endings().end()) {
      for (const auto& [revision, work] : waiting->second) endings.works.push_back(work);
    }
    standing = tell(endings);
    const Revision last = root_.find(id) != nullptr ? root_.find(id)->last : 0;
    note_missed_turns(id, standing, last);
    // Turns that have not arrived are void, so that those behind them are taken.
    standing = tell(Deliver{.force = last});
    for (Revision before = 0; standing.held != 0 && std::exchange(before, standing.held) != standing.held;)
      standing = tell(conclusion(id, standing.held));
    // A sweep that is half done could have removed a deletion, and not the put before it.
    while (standing.sweeping) standing = tell(SweepOn());
    closed_ = std::max(closed_, standing.closed);
    compacted_ = std::max(compacted_, standing.compacted);
    return known->second = engine;
  }

  void note_missed_turns(ShardId id, const Standing& standing, Revision last) {
    if (std::max(standing.closed, standing.held) >= last) return;
    findings_.losses.push_back(
        fmt::format("The copy of shard {} is complete up to revision {}, and the shard was given revisions "
                    "up to {}. Writes in "
                    "between may be lost, also that shard's part of a transaction.",
                    id, standing.closed, last));
  }

  // What the coordinator would tell the shard: the decision if there is one, or else to abort.
  Conclude conclusion(ShardId id, Revision revision) {
    const auto found = root_.transactions().find(revision);
    if (found != root_.transactions().end() && found->second.decision) {
      const Open& open = found->second;
      const auto share = std::ranges::find(open.shares, id, &Share::shard);
      const auto place = static_cast<std::size_t>(share - open.shares.begin());
      if (share != open.shares.end() && place < open.decision->taken.size()) {
        const Party coordinator = Party::coordinator(registry::for_shards(), open.decision->records);
        return {share->turn, coordinator.message_to_share(place), open.decision->taken[place]};
      }
    }
    undecided_.insert(revision);
    Party coordinator = Party::coordinator(registry::for_shards());
    coordinator.begin({Bytes()});
    coordinator.lose_patience();
    return {{.after = revision - 1, .first = revision, .last = revision}, coordinator.message_to_share(0)};
  }

  void note_open_transactions() {
    for (const auto& [revision, open] : root_.transactions()) {
      if (!open.decision) undecided_.insert(revision);
    }
    if (undecided_.empty()) return;
    findings_.losses.push_back(
        fmt::format("{} open transactions have no decision here, and are aborted. If one was committed "
                    "elsewhere, its other "
                    "parts stay.",
                    undecided_.size()));
  }

  void adopt_histories() {
    using Next = std::pair<Position, std::size_t>;
    std::priority_queue<Next, std::vector<Next>, std::greater<>> queue;
    for (std::size_t i = 0; i < histories_.size(); ++i) {
      if (histories_[i].valid()) queue.emplace(histories_[i].at(), i);
    }
    etcd::Scratch scratch;
    etcd::Writer writer(state_, txn_, nullptr, scratch);
    for (Position last; !queue.empty();) {
      const std::size_t i = queue.top().second;
      queue.pop();
      HistoryReader& history = histories_[i];
      const etcd::EventView event = history.event();
      last = behind(last, history.at());
      writer.adopt(last, event.deleted, event.key, etcd::decode_tail(event.tail));
      history.next();
      if (history.valid()) queue.emplace(history.at(), i);
    }
  }

  // A shard may have missed the end of a lease, or the first group its grant. Such keys would never expire.
  void end_unknown_leases() {
    std::set<LeaseId> unknown;
    std::string ignored;
    const auto attached = txn_.cursor(etcd::table::attached);
    for (attached->seek({}); attached->valid(); attached->next()) {
      const LeaseId lease = etcd::lease_of(attached->key());
      if (!txn_.get(etcd::table::leases, etcd::lease_key(lease), ignored)) unknown.insert(lease);
    }
    etcd::Scratch scratch;
    for (const LeaseId lease : unknown) {
      etcd::Writer writer(state_, txn_, nullptr, scratch);
      models::Pace unlimited;
      (void)etcd::LeaseEnd(lease, writer).go_on(unlimited);
      writer.finish();
    }
  }

  storage::Engine& engine_;
  storage::Transaction txn_;
  const recovery::Sharding::Open& open_;
  const std::shared_ptr<const storage::Reader> before_ =
      engine_.snapshot();  // with the keys that it had itself
  etcd::State state_;
  Sequencer root_{registry::for_shards()};
  std::map<ShardId, const storage::Reader*> settled_;
  std::vector<HistoryReader> histories_;
  std::set<Revision> undecided_;
  Revision closed_ = 0;     // the highest of any shard
  Revision compacted_ = 0;  // likewise
  std::size_t lost_shards_ = 0;
  recovery::Findings findings_;
};

}  // namespace

const recovery::Sharding sharding{
    []() -> std::unique_ptr<models::Model> { return std::make_unique<ShardModel>(registry::for_shards()); },
    [](storage::Engine& first_group, const recovery::Sharding::Open& open) {
      return ShardMerger(first_group, open).run();
    }};

}  // namespace quorate::shard
