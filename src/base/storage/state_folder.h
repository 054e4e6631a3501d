// The directory that holds the states of one keyspace: which of them is live, and how one takes the place of
// another. A state in it is a RocksDB directory or the file of a small state.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "storage/layered_engine.h"
#include "storage/rocks_engine.h"
#include "storage/row_cache.h"

namespace rocksdb {
class Cache;
}

namespace quorate::storage {

namespace rocks {
struct Database;
class Room;
}  // namespace rocks

struct SharedCache {
  std::shared_ptr<rocksdb::Cache> blocks;
  std::shared_ptr<RowBudget> rows;
};

// A flush may use it on another thread, beside the thread of the home.
class StateFolder {
 public:
  using BeforeStep = std::function<IoResult<void>(std::string_view step)>;

  static constexpr const char* staging = "staging";
  // While this file is there, it is the received state, and `staging` is not whole.
  static constexpr const char* small_staging = "staging.small";

  StateFolder(std::string path, RocksConfig config, BeforeStep before_step = nullptr);

  [[nodiscard]] std::string at(const std::string& name) const { return path_ + "/" + name; }
  [[nodiscard]] bool has(const std::string& name) const;  // what can not be looked at may be there
  [[nodiscard]] std::uint64_t room_for(const std::string& name) const;

  // Finds the name of the live state, which may be missing, and drops what is no longer read.
  [[nodiscard]] IoResult<std::string> settle();
  [[nodiscard]] IoResult<std::unique_ptr<BaseEngine>> open_database(const std::string& name);
  [[nodiscard]] IoResult<std::unique_ptr<Engine>> open_live_database(const std::string& name);
  [[nodiscard]] std::unique_ptr<Engine> cached(std::unique_ptr<Engine> engine);  // behind a row cache

  // The state `name`, which nobody has open, takes the place of the live one. Tells its new name.
  [[nodiscard]] IoResult<std::string> make_live(const std::string& name);
  [[nodiscard]] IoResult<void> promote(const std::string& name);  // the same for a received state
  void discard_staging() const;
  [[nodiscard]] IoResult<void> set_aside_live();

  // Durable when it returns. A crash leaves the old content or the new one.
  [[nodiscard]] IoResult<void> replace_file(const std::string& name, std::string_view content);
  [[nodiscard]] IoResult<void> remove(const std::string& name) const;  // if it is there
  [[nodiscard]] IoResult<void> sync() const;
  [[nodiscard]] IoResult<void> step(std::string_view name) const;

 private:
  [[nodiscard]] IoResult<std::uint64_t> newest_generation();
  [[nodiscard]] IoResult<void> take_root();
  [[nodiscard]] IoResult<void> rename(const std::string& from, const std::string& to);
  [[nodiscard]] std::shared_ptr<rocks::Database> opened_at(const std::string& name);
  [[nodiscard]] std::shared_ptr<SharedCache> cache();

  const std::string path_;
  const RocksConfig config_;
  const BeforeStep before_step_;
  const std::shared_ptr<rocks::Room> room_;
  std::atomic<bool> rooted_{false};  // the folder's own name is durable
  std::mutex naming_;                // of generations
  std::mutex mutex_;                 // of what follows, and of the room's first use
  std::shared_ptr<SharedCache> cache_;
  std::vector<std::weak_ptr<rocks::Database>> opened_;
};

}  // namespace quorate::storage
