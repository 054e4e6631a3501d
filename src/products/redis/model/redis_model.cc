#include "redis/model/redis_model.h"

#include <algorithm>
#include <utility>

#include "core/codec.h"
#include "redis/model/execution.h"
#include "redis/model/signals.h"
#include "redis/model/upkeep.h"

namespace quorate::models::redis {
namespace {

constexpr Duration longest_rest = 250ms;  // between ticks; TTL counts down in such steps
constexpr std::uint32_t longest_string_ever = 32U << 20U;

Store store_for_reading(const storage::Reader& rows, State& state, Pace& pace, ScriptEngine* scripts) {
  Store store(rows, nullptr, state, pace);
  store.scripts = scripts;
  return store;
}

class SnapshotReading final : public Reading {
 public:
  SnapshotReading(std::shared_ptr<const storage::Reader> rows, State state, Batch batch,
                  std::shared_ptr<ScriptEngine> scripts)
      : scripts_(std::move(scripts)),
        rows_(std::move(rows)),
        state_(std::move(state)),
        batch_(std::move(batch)),
        execution_(store_for_reading(*rows_, state_, pace_, scripts_.get()), batch_) {}

  std::optional<Result> go_on(std::size_t units) override {
    pace_.refill(units);
    return execution_.go_on() ? std::optional(execution_.take_result()) : std::nullopt;
  }

 private:
  std::shared_ptr<ScriptEngine> scripts_;
  std::shared_ptr<const storage::Reader> rows_;
  State state_;
  Batch batch_;
  Pace pace_;
  Execution execution_;
};

class RowInspection final : public storage::Inspection {
 public:
  void row(storage::Table table, std::string_view key, std::string_view value) override {
    if (table == table::meta) {
      if (const auto state = codec::decode<State>(Bytes::copy(value))) kept_ = state->rows;
    } else if (table != storage::Table::system) {
      const SetHash hash = hash_of_row(table, key, value);
      found_.low += hash.low;
      found_.high += hash.high;
    }
  }
  [[nodiscard]] std::optional<std::string> verdict() override {
    if (found_ == kept_) return std::nullopt;
    return "its rows are not as they were written";
  }

 private:
  SetHash kept_;
  SetHash found_;
};

}  // namespace

// It has a batch with its execution, or the upkeep of a tick.
struct RedisModel::Applying {
  explicit Applying(const Store& its) : store(its) {}
  Store store;
  Batch batch;
  std::optional<Execution> execution;
  std::optional<Steps<bool>> upkeep;
};

RedisModel::RedisModel() : RedisModel(nullptr) {}
RedisModel::RedisModel(std::shared_ptr<ScriptEngine> scripts)
    : scripts_(std::move(scripts)), extension_(std::make_unique<Extension>()) {}
RedisModel::~RedisModel() = default;

void RedisModel::open(storage::Engine& state) {
  applying_.reset();
  engine_ = &state;
  state_ = load_state(state);
  unsaved_ = false;
  extension_->load(state);
  extension_->signals = {};
  if (const auto listener = listener_.lock()) listener->hear({.interrupted = true});
  if (std::string row; !state.get(table::meta, state_key, row))
    state.put(table::meta, state_key, codec::encode(state_));
}

Result RedisModel::read(const Batch& batch, std::size_t units) {
  Pace pace(units);
  Execution execution(store_for_reading(*engine_, state_, pace, scripts_.get()), batch);
  (void)execution.go_on();
  return execution.take_result();
}

std::unique_ptr<Reading> RedisModel::begin_reading(Batch batch) const {
  return std::make_unique<SnapshotReading>(engine_->snapshot(), state_, std::move(batch), scripts_);
}

Bytes RedisModel::apply(const Bytes& command, storage::Transaction& txn) {
  Pace unlimited;
  return begin(command, txn, unlimited).value();
}

std::optional<Bytes> RedisModel::begin(const Bytes& command, storage::Transaction& txn, Pace& pace) {
  return begin_at({}, command, txn, pace);
}

std::optional<Bytes> RedisModel::begin_at(const Place& place, const Bytes& command, storage::Transaction& txn,
                                          Pace& pace) {
  pace.spend(Pace::of_a_command);
  auto decoded = decode_command(command);
  if (!decoded) return encode(Result());
  if (const auto* tick = std::get_if<Tick>(&*decoded)) {
    if (tick->now.shown < Duration::zero() || !advance(state_, *tick, place.agreed_time))
      return encode(Result());
  }
  unsaved_ = true;
  applying_ = std::make_unique<Applying>(Store(txn, &txn, state_, pace));
  applying_->store.scripts = scripts_.get();
  applying_->store.extension = extension_.get();
  const auto listener = listener_.lock();
  extension_->wants_messages = listener && listener->has_subscribers();
  extension_->wants_ready_keys = listener && listener->has_blocked_clients();
  if (auto* batch = std::get_if<Batch>(&*decoded)) {
    batch->unix_ms = std::max<std::int64_t>(batch->unix_ms, 0);
    batch->longest_string = std::min(batch->longest_string, longest_string_ever);
    applying_->batch = std::move(*batch);
    applying_->execution.emplace(applying_->store, applying_->batch);
  } else {
    applying_->upkeep.emplace(keep_up(applying_->store));
  }
  return go_on();
}

std::optional<Bytes> RedisModel::go_on() {
  auto& execution = applying_->execution;
  if (execution ? !execution->go_on() : !applying_->upkeep->go_on()) return std::nullopt;
  Bytes result = encode(execution ? execution->take_result() : Result());
  applying_.reset();
  return result;
}

void RedisModel::settle(storage::Transaction& txn) {
  if (std::exchange(unsaved_, false)) txn.put(table::meta, state_key, codec::encode(state_));
}

void RedisModel::committed(Index /*index*/) {
  if (extension_->signals.messages.empty() && extension_->signals.ready.empty()) return;
  Signals signals = std::exchange(extension_->signals, {});
  if (const auto listener = listener_.lock()) listener->hear(std::move(signals));
}

std::vector<std::string> RedisModel::relies_on() const {
  return extension_->used ? abilities() : std::vector<std::string>();
}

// Time is logged only while it matters.
std::optional<Bytes> RedisModel::periodic(const ClockReading& now) {
  if (!needs_ticks(state_)) return std::nullopt;
  const ClockReading& last = state_.last_tick;
  const bool same_clock = now.node == last.node && now.incarnation == last.incarnation;
  if (same_clock && now.shown >= last.shown && passed(last, now) < std::min(may_rest(), longest_rest))
    return std::nullopt;
  return encode(Tick{now, state_.ticks});
}

Duration RedisModel::may_rest() const { return until_upkeep(state_); }

Bytes RedisModel::query(const Bytes& request) {
  const auto command = decode_command(request);
  const Batch* batch = command ? std::get_if<Batch>(&*command) : nullptr;
  return encode(batch != nullptr && !applying_ ? read(*batch, Pace::unlimited) : Result());
}

Bytes RedisModel::digest() const {
  SetHash all;
  all.add(codec::encode(state_).view());
  return codec::encode(all);
}

std::unique_ptr<storage::Inspection> RedisModel::inspection() const {
  return std::make_unique<RowInspection>();
}

}  // namespace quorate::models::redis
