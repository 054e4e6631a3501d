#pragma once

#include <expected>
#include <memory>
#include <optional>
#include <string>

#include "runtime/identity.h"
#include "storage/disk.h"

namespace quorate::runtime {

// The directory that holds everything of a node, locked while this object lives.
//
//   identity   who the node is            log/       the write-ahead log of all keyspaces
//   LOCK       held by the process        state/     one directory per keyspace
//   node.key, member.keys: see keys.h
class DataDirectory {
 public:
  static std::expected<DataDirectory, std::string> open(const std::string& path);

  [[nodiscard]] const std::string& path() const { return path_; }
  [[nodiscard]] const std::optional<Identity>& identity() const { return identity_; }
  // Writes the identity with a new incarnation, which is returned.
  std::expected<Identity, std::string> begin(Identity identity);
  std::expected<void, std::string> mark_removed();

 private:
  std::string path_;
  std::unique_ptr<storage::Disk> disk_;
  std::optional<Identity> identity_;
};

}  // namespace quorate::runtime
