#include "storage/rocks_trouble.h"

#include <cerrno>
#include <filesystem>
#include <fstream>

namespace quorate::storage::rocks {
namespace {

constexpr const char* damaged_mark = "/DAMAGED";
constexpr const char* unreadable_mark = "/UNREADABLE";

// Of most errors RocksDB keeps only the system's words.
bool says(const rocksdb::Status& status, int error) {
  return status.IsIOError() && status.ToString().contains(std::generic_category().message(error));
}

bool is_full(const rocksdb::Status& status) { return status.IsNoSpace() || says(status, EDQUOT); }

IoErrorKind kind_of(const rocksdb::Status& status) {
  if (is_full(status)) return IoErrorKind::full;
  // Of a file that its manifest names and that is gone it says that the path is not found.
  if (status.IsCorruption() || status.IsPathNotFound()) return IoErrorKind::corrupt;
  return IoErrorKind::failed;
}

}  // namespace

IoError io_error(const char* operation, const std::string& path, const rocksdb::Status& status) {
  return {kind_of(status), std::string(operation) + " " + path + ": " + status.ToString()};
}

IoError io_error(const char* operation, const std::string& path, std::error_code error) {
  const bool full = error.value() == ENOSPC || error.value() == EDQUOT;
  return {full ? IoErrorKind::full : IoErrorKind::failed,
          std::string(operation) + " " + path + ": " + error.message()};
}

void mark(const std::string& path, const rocksdb::Status& status) {
  if (!status.IsCorruption() && !says(status, EIO)) return;
  const char* name = status.IsCorruption() ? damaged_mark : unreadable_mark;
  std::ofstream(path + name) << status.ToString() << "\n";  // one that a crash loses is made again
}

IoResult<void> not_marked(const std::string& path) {
  std::ifstream file(path + damaged_mark);
  if (!file) return {};
  std::string what;
  std::getline(file, what);
  return std::unexpected(IoError{
      IoErrorKind::corrupt, path + ": found damaged earlier: " + what + " (" + path + damaged_mark + ")"});
}

IoResult<void> readable_again(const std::string& path, rocksdb::DB& db) {
  std::error_code ignored;
  if (!std::filesystem::exists(path + unreadable_mark, ignored)) return {};
  if (const auto status = db.VerifyChecksum(); !status.ok()) {
    auto error = io_error("read", path, status);
    if (says(status, EIO)) error.kind = IoErrorKind::corrupt;  // for the second time: it will stay so
    return std::unexpected(std::move(error));
  }
  std::filesystem::remove(path + unreadable_mark, ignored);
  return {};
}

void Troubles::OnBackgroundError(rocksdb::BackgroundErrorReason reason, rocksdb::Status* error) {
  if (patient_ && reason == rocksdb::BackgroundErrorReason::kCompaction && is_full(*error)) {
    *error = rocksdb::Status::OK();
    return;
  }
  const std::lock_guard lock(mutex_);
  last_ = *error;
}

rocksdb::Status Troubles::last() const {
  const std::lock_guard lock(mutex_);
  return last_;
}

rocksdb::Status Troubles::cause(const rocksdb::Status& status) const {
  const bool tells = status.IsIOError() || status.IsCorruption();
  const auto behind = last();
  return tells || behind.ok() ? status : behind;
}

void Troubles::over() {
  const std::lock_guard lock(mutex_);
  last_ = rocksdb::Status::OK();
}

}  // namespace quorate::storage::rocks
