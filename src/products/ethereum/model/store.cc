#include "ethereum/model/store.h"

#include "ethereum/model/backup.h"
#include "models/summed_rows.h"

namespace quorate::models::ethereum {
namespace {

constexpr std::size_t most_cached_code = 16U << 20U;

std::uint64_t number_in(std::string_view text) { return Word::of(text.substr(0, 8)).low(); }

std::string account_key(const Address& address) { return tagged('a', address.view()); }
std::string slot_key(const Address& address, const Word& key) {
  return tagged('s', address.view()).append(Hash::of(key).view());
}

std::string element(storage::Table in, std::string_view key, std::string_view value) {
  return std::string{static_cast<char>(in), static_cast<char>(key.size())}.append(key).append(value);
}

Meta meta_in(const storage::Reader& rows) {
  std::string row;
  return rows.get(table::meta, meta_key, row) ? Meta::of_row(row) : Meta();
}

}  // namespace

bool is_mark(storage::Table in, std::string_view key) { return in == table::meta && key == meta_key; }

Extent extent_of(const storage::Reader& rows) {
  const Meta meta = meta_in(rows);
  return {meta.blocks == 0 ? 0 : meta.blocks - 1, meta.transactions};
}

std::unique_ptr<storage::Inspection> inspect_rows() {
  const auto sum_in = [](std::string_view row) { return Meta::of_row(row).rows; };
  return std::make_unique<SummedRows>(table::meta, sum_in, &element);
}

std::string Meta::row() const {
  rlp::Writer fields;
  for (const std::uint64_t each : {rows.low, rows.high, blocks, transactions, chain_id}) fields.number(each);
  fields.bytes(genesis.view()).bytes(ordering);
  if (earliest != 0) fields.number(earliest);
  return fields.items();
}

Meta Meta::of_row(std::string_view row) {
  bool sound = true;
  rlp::Reader fields(row, sound);
  Meta meta;
  for (std::uint64_t* each :
       {&meta.rows.low, &meta.rows.high, &meta.blocks, &meta.transactions, &meta.chain_id})
    *each = fields.number();
  meta.genesis = fields.fixed<Hash>();
  meta.ordering = fields.bytes();
  if (fields.more()) meta.earliest = fields.number();
  return meta;
}

void Store::open(const storage::Reader& rows) {
  rows_ = &rows;
  put_ = nullptr;
  meta = meta_in(rows);
  last = meta.blocks == 0 ? std::nullopt : block(meta.blocks - 1);
}

void Store::write_through(storage::Transaction& txn) {
  put_ = [&txn](storage::Table in, std::string_view key, std::string value) {
    txn.put(in, key, std::move(value));
  };
}

std::optional<Block> Store::block(std::uint64_t number) const {
  std::string row;
  if (!rows_->get(table::chain, block_key(number), row)) return std::nullopt;
  return Block::of_row(row);
}

std::optional<std::uint64_t> Store::find_block(const Hash& hash) const {
  std::string row;
  if (!rows_->get(table::index, block_key(hash), row)) return std::nullopt;
  return number_in(row);
}

std::optional<Location> Store::find_transaction(const Hash& hash) const {
  std::string row;
  if (!rows_->get(table::index, record_key(hash), row)) return std::nullopt;
  return Location{number_in(row), number_in(row.substr(8))};
}

Record Store::record(const Location& location) const {
  std::string row;
  rows_->get(table::chain, record_key(location), row);
  return Record::of_row(row);
}

std::uint64_t Store::find_logs(const std::optional<Address>& emitter, std::uint64_t from, std::uint64_t to,
                               std::vector<Location>& found) const {
  const std::string prefix = logs_prefix(emitter);
  const std::size_t enough = found.size() + 256;
  const auto take = [&found](std::uint64_t number, std::string_view row) {
    bool sound = true;
    for (rlp::Reader indexes(row, sound); indexes.more();) found.push_back({number, indexes.number()});
  };
  // Subscriptions ask for the last few blocks, and a cursor would have the newest rows sorted each time.
  if (to - from < 16) {
    std::string row;
    for (std::uint64_t number = from; number <= to; ++number) {
      if (rows_->get(table::index, prefix + sortable(number), row)) take(number, row);
    }
    return to;
  }
  const auto cursor = rows_->cursor(table::index);
  for (cursor->seek(prefix + sortable(from)); cursor->valid() && cursor->key().starts_with(prefix);
       cursor->next()) {
    const std::uint64_t number = number_in(cursor->key().substr(prefix.size()));
    if (number > to) break;
    take(number, cursor->value());
    if (found.size() >= enough) return number;
  }
  return to;
}

// A version begins with the number of the block that wrote it. The one that it replaced is filed under that
// number. Recent versions are found by following these numbers, and older ones by a seek.
std::string Store::version(const std::string& key, std::uint64_t number) const {
  std::string row;
  if (!rows_->get(table::state, key, row)) return {};
  for (int hops = 1; number_in(row) > number; ++hops) {
    if (!rows_->get(table::past, key + row.substr(0, 8), row)) return {};
    if (hops != 8) continue;
    const auto cursor = rows_->cursor(table::past);
    cursor->seek(key + sortable(number + 1));
    // A chain has rows that no cursor sees yet.
    if (cursor->valid() && cursor->key().starts_with(key)) row = cursor->value();
  }
  return row.substr(8);
}

void Store::set_version(const std::string& key, const std::string& value) {
  const std::string now = sortable(meta.blocks);
  std::string before;
  const bool was_there = rows_->get(table::state, key, before);
  if (on_first_change && !(was_there && before.starts_with(now)))
    on_first_change(key, was_there ? before.substr(8) : "");
  if (was_there) {
    meta.rows.remove(element(table::state, key, before));
    if (!before.starts_with(now)) insert(table::past, key + now, std::move(before));
  }
  insert(table::state, key, now + value);
}

void Store::insert(storage::Table in, std::string_view key, std::string value) {
  meta.rows.add(element(in, key, value));
  put_(in, key, std::move(value));
}

Account Store::View::account(const Address& address) const {
  const std::string row = store_.version(account_key(address), number_);
  bool sound = true;
  rlp::Reader fields(row, sound);
  return {fields.word(), fields.word(), fields.word()};
}

Word Store::View::slot(const Address& address, const Word& key) const {
  return Word::of(store_.version(slot_key(address, key), number_));
}

std::shared_ptr<const Code> Store::View::code(const Word& hash) const {
  if (const auto found = store_.codes_.find(hash); found != store_.codes_.end()) return found->second;
  std::string bytes;
  store_.rows_->get(table::code, Hash::of(hash).view(), bytes);
  if (store_.code_bytes_ > most_cached_code) {
    store_.codes_.clear();
    store_.code_bytes_ = 0;
  }
  store_.code_bytes_ += bytes.size() + 256;
  return store_.codes_[hash] = std::make_shared<const Code>(bytes);
}

Hash Store::View::block_hash(std::uint64_t number) const {
  return store_.block(number).value_or(Block()).hash;
}

Stepwise<Hash> Store::commit(const World& world, Hash root, Pace& pace) {
  rlp::Writer changes;
  changes.bytes(root.view());
  const auto change = [&](const std::string& key, const std::string& value) {
    set_version(key, value);
    changes.bytes(key).bytes(value);
    pace.spend(4);
  };
  for (const auto& [address, entry] : world.entries()) {
    const Account now = entry.destroyed ? Account() : entry.now;
    if (now != entry.before)
      change(account_key(address),
             rlp::Writer().number(now.nonce).number(now.balance).number(now.code_hash).items());
    if (now.code_hash != entry.before.code_hash) {
      const Hash hash = Hash::of(now.code_hash);
      std::string known;
      if (!rows_->get(table::code, hash.view(), known)) {
        insert(table::code, hash.view(), std::string(entry.code->bytes()));
        if (on_first_change) set_version(tagged(code_tag, hash.view()), std::string(entry.code->bytes()));
      }
    }
    co_await Pause(pace);
    if (entry.destroyed) continue;  // it is of this transaction, so it has no rows
    for (const auto& [key, slot] : entry.slots) {
      if (slot.now != slot.before) change(slot_key(address, key), slot.now.trimmed());
      co_await Pause(pace);
    }
  }
  co_return keccak(changes.items());
}

void Store::add_record(std::uint64_t index, const Record& record) {
  const std::string key = record_key(Location{meta.blocks, index});
  insert(table::chain, key, record.row());
  insert(table::index, record_key(record.transaction.hash), key.substr(1));
  ++meta.transactions;
}

void Store::add_logs(const std::optional<Address>& emitter, const rlp::Writer& indexes) {
  insert(table::index, logs_prefix(emitter) + sortable(meta.blocks), indexes.items());
}

void Store::add_block(const Block& block) {
  insert(table::chain, block_key(meta.blocks), block.row());
  insert(table::index, block_key(block.hash), sortable(meta.blocks));
  ++meta.blocks;
  last = block;
}

void Store::save_meta() { put_(table::meta, meta_key, meta.row()); }

}  // namespace quorate::models::ethereum
