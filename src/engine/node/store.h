// What a node keeps from one start to the next: one log, and a state for each keyspace. The runtime has a
// data directory behind it, and the simulator a disk that goes wrong.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "node/config.h"
#include "storage/engine.h"
#include "storage/wal.h"

namespace quorate::node {

class Store {
 public:
  template <class T>
  using Told = std::expected<T, std::string>;
  template <class T>
  using OfLog = std::expected<T, storage::WalError>;

  Store() = default;
  Store(const Store&) = delete;
  Store& operator=(const Store&) = delete;
  virtual ~Store() = default;

  // For messages.
  [[nodiscard]] virtual std::string directory() const = 0;
  [[nodiscard]] virtual std::string log_directory() const = 0;

  // These look, and open nothing.
  [[nodiscard]] virtual Told<bool> holds_log() = 0;
  [[nodiscard]] virtual Told<std::vector<std::string>> states_held() = 0;  // as KeyspaceConfig::state()

  // As storage::Wal has them. Io::append writes to the log that was opened last.
  struct Log {
    std::map<KeyspaceId, Recovered> groups;
    std::uint64_t torn_bytes = 0;
  };
  [[nodiscard]] virtual OfLog<Log> open_log() = 0;
  [[nodiscard]] virtual OfLog<storage::Wal::Salvage> salvage_log() = 0;  // closes the log
  [[nodiscard]] virtual OfLog<storage::Wal::Salvage> abandon_log() { return salvage_log(); }  // saves nothing
  using Beginnings = std::map<KeyspaceId, std::vector<Write>>;
  [[nodiscard]] virtual OfLog<void> begin_log_anew(const storage::Wal::Salvage& saved,
                                                   const Beginnings& beginnings) = 0;

  [[nodiscard]] virtual std::unique_ptr<storage::EngineHome> home(const KeyspaceConfig& keyspace) = 0;
  [[nodiscard]] virtual Told<std::string> noted_model(const std::string& keyspace) = 0;  // empty: none
  [[nodiscard]] virtual bool note_model(const std::string& keyspace, const std::string& model) = 0;

  [[nodiscard]] virtual Told<void> erase_state(const std::string& state) = 0;  // which is not open

  [[nodiscard]] virtual Told<void> mark_removed() = 0;  // the node never starts from this store again
};

}  // namespace quorate::node
