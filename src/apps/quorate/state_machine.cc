#include "quorate/state_machine.h"

#include "core/codec.h"

namespace quorate {
namespace {

constexpr storage::Table store_table{1};
constexpr storage::Table hash_table{2};
constexpr std::string_view hash_key = "hash";

// The length keeps ("ab", "c") apart from ("a", "bc").
std::string hashed_row(std::string_view key, std::string_view value) {
  return std::to_string(key.size()).append(":").append(key).append(value);
}

}  // namespace

std::optional<std::string> Store::get(std::string_view key) const {
  std::string value;
  if (!engine_->get(store_table, key, value)) return std::nullopt;
  return value;
}

void Store::scan(std::string_view first,
                 const std::function<bool(std::string_view, std::string_view)>& visit) const {
  const auto cursor = engine_->cursor(store_table);
  cursor->seek(first);
  while (cursor->valid() && visit(cursor->key(), cursor->value())) cursor->next();
}

void Store::put(std::string_view key, std::string_view value) {
  auto old = get(key);
  if (old) hash_.remove(hashed_row(key, *old));
  if (watch_) watch_(key, std::move(old), key.size() + value.size());
  hash_.add(hashed_row(key, value));
  engine_->put(store_table, key, Bytes::copy(value));
}

void Store::erase(std::string_view key) {
  auto old = get(key);
  if (!old) return;
  hash_.remove(hashed_row(key, *old));
  if (watch_) watch_(key, std::move(old), 0);
  engine_->erase(store_table, key);
}

void StateMachine::open(storage::Engine& state) {
  store_.engine_ = &state;
  std::string saved;
  state.get(hash_table, hash_key, saved);
  const auto hash = codec::decode<models::SetHash>(Bytes::copy(saved));
  store_.hash_ = hash.value_or(models::SetHash());
  if (saved.empty() || !hash) {  // a plain models::Model may have written this state
    store_.scan("", [this](std::string_view key, std::string_view value) {
      store_.hash_.add(hashed_row(key, value));
      return true;
    });
  }
  load(store_);
}

std::optional<Bytes> StateMachine::begin_at(const models::Place& place, const Bytes& command,
                                            storage::Transaction& txn, models::Pace& pace) {
  store_.log_index_ = place.index.value;
  return begin(command, txn, pace);
}

// A transaction writes through to the engine, which the store has already.
Bytes StateMachine::apply(const Bytes& command, storage::Transaction& /*txn*/) {
  return Bytes::adopt(execute(command.view(), store_));
}

void StateMachine::settle(storage::Transaction& txn) { txn.put(hash_table, hash_key, digest()); }
Bytes StateMachine::query(const Bytes& request) { return Bytes::adopt(answer(request.view(), store_)); }
Bytes StateMachine::digest() const { return codec::encode(store_.hash_); }

// Far from the numbers of plain models: nodes then compare no digests while a program moves to this class.
std::uint32_t StateMachine::digest_format() const { return 1001; }

}  // namespace quorate
