// What a keyspace's first group does beside etcd's own commands, once the keys go to shards
// (src/products/etcd/shard).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/bytes.h"
#include "etcd/model/store.h"
#include "etcd/model/write.h"

namespace quorate::models::etcd {

inline constexpr const char* shards_ability = "shards";

struct Keys {  // of the group itself, for the command at hand
  View view;   // without an effort
  const Leases& leases;
  Writer& writer;
  Pace& pace;
};
// The error with which execute() would refuse the transaction before it writes. `before` has an effort.
Stepwise<Error> objection(const etcdserverpb::TxnRequest& request, const View& before, const Leases& leases,
                          Pace& pace);

class Extension {
 public:
  Extension() = default;
  Extension(const Extension&) = delete;
  Extension& operator=(const Extension&) = delete;
  virtual ~Extension() = default;

  // Both stay valid until the next call. `state` is the model's own.
  virtual void open(const storage::Reader& rows, State& state) = 0;
  virtual Bytes execute(const Bytes& command, storage::Transaction& txn) = 0;  // of Op::extension
  virtual void end_lease(std::int64_t lease, storage::Transaction& txn) = 0;   // while sharded()
  virtual void committed() = 0;

  [[nodiscard]] virtual bool untouched() const = 0;      // it has no row
  [[nodiscard]] virtual bool sharded() const = 0;        // keys are neither read nor written here
  [[nodiscard]] virtual bool keeps_history() const = 0;  // a compaction must remove no row

  // While a transaction across keyspaces holds the keys, only work() changes them.
  [[nodiscard]] virtual bool holds_keys() const = 0;
  [[nodiscard]] virtual bool has_work() const = 0;  // after execute(): the command goes on with work()
  virtual Stepwise<bool> work(const Keys& keys) = 0;
};

// Sets a row that is part of the digest. An empty value erases it.
inline void set_extension_row(State& state, storage::Transaction& txn, std::string_view name,
                              const Bytes& value) {
  const std::string key = std::string(extension_prefix).append(name);
  if (std::string old; txn.get(table::meta, key, old)) state.live.remove(kind::extension + key + old);
  if (value.empty()) return txn.erase(table::meta, key);
  state.live.add((kind::extension + key).append(value.view()));
  txn.put(table::meta, key, value);
}

// Calls `use(name, value)` for each row whose name begins so.
template <class Use>
void for_each_extension_row(const storage::Reader& rows, std::string_view front, Use use) {
  const std::string prefix = std::string(extension_prefix).append(front);
  const auto row = rows.cursor(table::meta);
  for (row->seek(prefix); row->valid() && row->key().starts_with(prefix); row->next())
    use(row->key().substr(extension_prefix.size()), Bytes::copy(row->value()));
}

}  // namespace quorate::models::etcd
