#include "consul/model/consul_model.h"

#include <utility>

#include "consul/model/writer.h"

namespace quorate::models::consul {

Bytes encode(const Command& command) { return codec::encode(command); }

std::optional<Command> decode_command(const Bytes& command) {
  auto decoded = codec::decode<Command>(command);
  return decoded ? std::optional(std::move(*decoded)) : std::nullopt;
}

Result decode_result(const Bytes& result) {
  auto decoded = codec::decode<Result>(result);
  return decoded ? std::move(*decoded) : Result{Fault::refused, "the result can not be read", false};
}

Names paired_with(const Directory::Pairs& pairs, const std::string& first) {
  Names all;
  for (auto at = pairs.lower_bound({first, ""}); at != pairs.end() && at->first == first; ++at)
    all.push_back(at->second);
  return all;
}

ConsulModel::ConsulModel(std::size_t most_graves) : store_(std::make_unique<Store>(most_graves)) {}
ConsulModel::~ConsulModel() = default;

const Catalog& ConsulModel::catalog() const { return store_->catalog; }
const Directory& ConsulModel::directory() const { return store_->directory; }
std::uint64_t ConsulModel::bytes() const { return store_->bytes(); }
std::optional<Entry> ConsulModel::entry(std::string_view key) const { return store_->entry(key); }
std::uint64_t ConsulModel::index(const Topic& topic) const { return store_->index(topic); }

std::uint64_t ConsulModel::entries(std::string_view prefix, const std::function<void(Entry&&)>& visit) const {
  return store_->entries(prefix, visit);
}

bool ConsulModel::step(Walk& walk, std::size_t bytes, const std::function<void(Entry&&)>& visit) const {
  return store_->step(walk, bytes, visit);
}

std::shared_ptr<const Authorizer> ConsulModel::authorizer(const std::optional<Caller>& caller) const {
  return caller ? store_->authorizer(*caller) : Authorizer::everything();
}

std::optional<Result> ConsulModel::foreseen_refusal(const Command& command) const {
  return Writer(*store_, std::nullopt).foresee(command);
}

void ConsulModel::open(storage::Engine& state) {
  store_->open(state);
  if (store_->state.index == 0) {
    storage::Transaction txn(state);
    store_->begin(txn);
    Writer(*store_, std::nullopt).plant();
    store_->end();
    store_->settle(txn);
  }
  store_->tell(watches_);
}

Bytes ConsulModel::apply(const Bytes& command, storage::Transaction& txn) {
  Result result{Fault::malformed, "the command can not be read", false};
  if (auto decoded = decode_command(command)) {
    store_->begin(txn);
    result = Writer(*store_, agreed_time_).carry_out(std::move(*decoded));
    store_->end();
  }
  result.index = store_->state.index;
  return codec::encode(result);
}

std::optional<Bytes> ConsulModel::begin_at(const Place& place, const Bytes& command,
                                           storage::Transaction& txn, Pace& pace) {
  agreed_time_ = place.agreed_time;
  pace.spend(4 * Pace::of_a_command + Pace::of_a_row(command.size()));  // a command writes several rows
  return apply(command, txn);
}

void ConsulModel::settle(storage::Transaction& txn) { store_->settle(txn); }

void ConsulModel::committed(Index) { store_->tell(watches_); }

// Time is logged only while it matters.
std::optional<Bytes> ConsulModel::periodic(const ClockReading& now) {
  if (!store_->has_timers()) return std::nullopt;
  return encode({Tick{now, store_->state.ticks}});
}

Duration ConsulModel::may_rest() const { return store_->until_next_timer(); }

Bytes ConsulModel::query(const Bytes& request) {
  Result result{.index = index({Topic::Kind::key, request.str()})};
  if (auto found = entry(request.view())) result.records.emplace_back(std::move(*found));
  return codec::encode(result);
}

Bytes ConsulModel::digest() const {
  SetHash all;
  all.add(codec::encode(store_->state).view());
  return codec::encode(all);
}

std::unique_ptr<storage::Inspection> ConsulModel::inspection() const { return begin_inspection(); }

}  // namespace quorate::models::consul
