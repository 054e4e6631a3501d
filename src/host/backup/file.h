// Backup files of every model: what one holds, and how one is written from a state that no node is serving.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>

#include "backup/format.h"

namespace quorate::server {
struct DataModel;
struct Logless;
}  // namespace quorate::server

namespace quorate::backup {

// Which code reads a file.
struct Kind {
  const server::DataModel* model = nullptr;
  const server::Logless* logless = nullptr;  // null: the file fits every protocol that has a log
  bool has_rows = false;                     // else it is in etcd's format
  std::optional<Label> label{};

  [[nodiscard]] const Format& format() const;
};
// Takes the model from the label. A file without a label is read to find a row that only one model has.
[[nodiscard]] std::expected<Kind, std::string> kind_of(const std::string& path);

struct Status {
  Kind kind{};
  std::uint32_t hash = 0;     // of the keys and values
  std::int64_t revision = 0;  // as the model counts
  std::uint64_t keys = 0;     // in etcd's format all pairs of the file, as etcd counts them; else live keys
  std::uint64_t bytes = 0;    // of the file, but for etcd's checksum
  std::string version{};      // of etcd's format, where the file tells it
  std::string flaw{};         // what is missing, where it was taken from a damaged member
  bool sealed = true;         // it has a checksum; a copy of etcd's member/snap/db has none
};
// Reads and verifies the whole file. A wrong checksum is an error too, unless `checked` is false.
[[nodiscard]] std::expected<Status, std::string> status_of(const std::string& path, bool checked = true,
                                                           const Progress& progress = nullptr);

// Fills an empty state from a file in etcd's format. Returns the index that the file was taken at.
[[nodiscard]] std::expected<Index, std::string> load_etcd_file(const std::string& path,
                                                               storage::Engine& state,
                                                               const Progress& progress);

// Writes the backup of a state, in the format of the label's model and protocol, and returns the size of the
// file. For a keyspace by gossip, `state` is that of the companion. The time is now if the label has none.
[[nodiscard]] std::expected<std::uint64_t, std::string> save_state(const std::string& path, Label label,
                                                                   State state);

}  // namespace quorate::backup
