// What goes wrong in a RocksDB database, and what it means for whoever uses it.
//
// Compactions and flushes run in the background, and nobody hears of their errors but by later calls, some of
// which say only in words why they were not done. Where rows may be lost the database is marked by a file:
// what went unnoticed at one opening may do so at the next.
#pragma once

#include <mutex>
#include <string>
#include <system_error>

#include <rocksdb/db.h>
#include <rocksdb/listener.h>
#include <rocksdb/status.h>

#include "storage/disk.h"

namespace quorate::storage::rocks {

[[nodiscard]] IoError io_error(const char* operation, const std::string& path, const rocksdb::Status& status);
[[nodiscard]] IoError io_error(const char* operation, const std::string& path, std::error_code error);

// One that was found corrupt is not opened again. One of which the disk did not give something is read as a
// whole at the next opening: the disk may have recovered.
void mark(const std::string& path, const rocksdb::Status& status);
[[nodiscard]] IoResult<void> not_marked(const std::string& path);
[[nodiscard]] IoResult<void> readable_again(const std::string& path, rocksdb::DB& db);

class Troubles final : public rocksdb::EventListener {
 public:
  // `patient`: a compaction that finds no room is tried again for ever, and nothing waits for it. Remembered
  // as an error of the database it would keep others from being taken up. But where writes wait for a
  // compaction, only a remembered error ends their waiting.
  explicit Troubles(bool patient) : patient_(patient) {}

  void OnBackgroundError(rocksdb::BackgroundErrorReason reason, rocksdb::Status* error) override;

  [[nodiscard]] bool any() const { return !last().ok(); }
  // Why a call gave this status: as it says itself, or what went wrong in the background before.
  [[nodiscard]] rocksdb::Status cause(const rocksdb::Status& status) const;
  void over();

 private:
  [[nodiscard]] rocksdb::Status last() const;

  bool patient_;
  mutable std::mutex mutex_;
  rocksdb::Status last_;
};

}  // namespace quorate::storage::rocks
