#include "runtime/data_directory.h"

#include <utility>

#include "runtime/restore.h"
#include "storage/posix_disk.h"

namespace quorate::runtime {

std::expected<DataDirectory, std::string> DataDirectory::open(const std::string& path) {
  DataDirectory directory;
  directory.path_ = path;
  auto disk = storage::open_directory(path);
  if (!disk) return std::unexpected("data directory " + path + ": " + disk.error().what);
  directory.disk_ = std::move(*disk);
  if (restore_unfinished(path)) {
    return std::unexpected(
        "data directory " + path +
        ": restoring a backup to it was not finished; run `quorate snapshot restore` again");
  }
  auto identity = load_identity(*directory.disk_);
  if (!identity) return std::unexpected("data directory " + path + ": " + identity.error());
  directory.identity_ = std::move(*identity);
  return directory;
}

std::expected<Identity, std::string> DataDirectory::begin(Identity identity) {
  identity.incarnation = (identity_ ? identity_->incarnation : 0) + 1;
  if (auto saved = save_identity(*disk_, identity); !saved) {
    return std::unexpected("data directory " + path_ + ": " + saved.error());
  }
  identity_ = identity;
  return identity;
}

std::expected<void, std::string> DataDirectory::mark_removed() {
  Identity marked = *identity_;
  marked.removed = true;
  if (auto saved = save_identity(*disk_, marked); !saved) return saved;
  identity_ = std::move(marked);
  return {};
}

}  // namespace quorate::runtime
