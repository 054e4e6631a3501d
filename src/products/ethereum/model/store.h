// The ledger's rows (docs/design/formats.md). Each value of the state keeps its earlier versions, so the
// state can be read as of any block. That is also why readers see nothing of a block that is half done.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "ethereum/model/block.h"
#include "ethereum/model/rows.h"
#include "models/set_hash.h"
#include "storage/inspection.h"
#include "storage/transaction.h"

namespace quorate::models::ethereum {

struct Meta {
  SetHash rows;  // all others, unless a chain has pruned or replaced some
  std::uint64_t blocks = 0;
  std::uint64_t transactions = 0;
  std::uint64_t chain_id = 0;
  Hash genesis;                // of its encoding
  std::string ordering;        // what the orderer of blocks keeps
  std::uint64_t earliest = 0;  // the blocks in front of this one are pruned

  [[nodiscard]] std::string row() const;
  [[nodiscard]] static Meta of_row(std::string_view row);
};

class Store {
 public:
  void open(const storage::Reader& rows);

  // These also find what belongs to a block that is half done.
  [[nodiscard]] std::optional<Block> block(std::uint64_t number) const;
  [[nodiscard]] std::optional<std::uint64_t> find_block(const Hash& hash) const;
  [[nodiscard]] std::optional<Location> find_transaction(const Hash& hash) const;
  [[nodiscard]] Record record(const Location& location) const;
  // Adds the transactions with logs of `emitter`, or of anybody, from block `from` on. It stops at `to`, or
  // when it has done enough for one step, and returns the last block that it has covered.
  std::uint64_t find_logs(const std::optional<Address>& emitter, std::uint64_t from, std::uint64_t to,
                          std::vector<Location>& found) const;

  // The state behind a block. It stays valid when the store is opened again.
  class View final : public Source {
   public:
    View(const Store& store, std::uint64_t number) : store_(store), number_(number) {}
    [[nodiscard]] Account account(const Address& address) const override;
    [[nodiscard]] Word slot(const Address& address, const Word& key) const override;
    [[nodiscard]] std::shared_ptr<const Code> code(const Word& hash) const override;
    [[nodiscard]] Hash block_hash(std::uint64_t number) const override;

   private:
    const Store& store_;
    std::uint64_t number_;
  };

  // The writes of the next block, through `txn`.
  void write_through(storage::Transaction& txn);
  using Put = std::function<void(storage::Table table, std::string_view key, std::string value)>;
  void write_through(Put put) { put_ = std::move(put); }  // the rows must show each at once
  // Writes what `world` has changed. The result is the next state root: the hash of `root` and those changes.
  Stepwise<Hash> commit(const World& world, Hash root, Pace& pace);
  void add_record(std::uint64_t index, const Record& record);
  void add_logs(const std::optional<Address>& emitter, const rlp::Writer& indexes);
  void add_block(const Block& block);
  void save_meta();

  Meta meta;
  std::optional<Block> last;  // nothing: there is no genesis yet

  // For a chain, which proves its state. Code is then a value of the state, too.
  std::function<void(const std::string& key, std::string before)> on_first_change;        // in each block
  [[nodiscard]] std::string version(const std::string& key, std::uint64_t number) const;  // empty: none

 private:
  void set_version(const std::string& key, const std::string& value);
  void insert(storage::Table table, std::string_view key, std::string value);

  const storage::Reader* rows_ = nullptr;
  Put put_;
  mutable std::map<Word, std::shared_ptr<const Code>> codes_;  // a cache
  mutable std::size_t code_bytes_ = 0;
};

[[nodiscard]] std::unique_ptr<storage::Inspection> inspect_rows();

}  // namespace quorate::models::ethereum
