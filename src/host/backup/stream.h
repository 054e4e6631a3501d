// A backup file as a stream of pieces. Every route that gives a backup reads one of these, so what a backup
// promises and how its file ends is written once.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <string>

#include "backup/label.h"
#include "storage/engine.h"
#include "storage/inspection.h"

namespace quorate::backup {

struct Piece {
  std::string
      bytes{};  // may be empty while the stream prepares or waits, so that its reader sees it is alive
  bool last = false;
  std::uint64_t total = 0;  // the size of the whole stream, or 0 if that is not known in advance
};

struct Error {
  enum class Kind : std::uint8_t { unavailable, damaged };
  Kind kind = Kind::unavailable;
  std::string message{};
};
using Next = std::expected<Piece, Error>;

// The error of a backup that no quorum has confirmed. It adds to `why` how to get a backup all the same.
[[nodiscard]] Error unconfirmed(const std::string& why);
[[nodiscard]] Error damaged_state(const std::string& flaw);

class Stream {
 public:
  using Done = std::move_only_function<void(Next)>;

  Stream() = default;
  Stream(const Stream&) = delete;
  Stream& operator=(const Stream&) = delete;
  virtual ~Stream() = default;

  // One call at a time, and none after an error or the last piece. `done` may run before the call returns,
  // and may destroy the stream. It does not run once the stream is destroyed.
  virtual void next(Done done) = 0;
};
using StreamPtr = std::unique_ptr<Stream>;

// The rows of a state in Quorate's own format (storage/backup.h). It fails if `inspection` finds a flaw.
[[nodiscard]] StreamPtr rows_of(std::shared_ptr<const storage::Reader> state,
                                std::unique_ptr<storage::Inspection> inspection);

// Makes a complete file of `content`, which is in Quorate's format or in etcd's: adds the label and the
// SHA-256.
[[nodiscard]] StreamPtr sealed(Label label, StreamPtr content);

// A stream whose first next() runs `open`, and which then passes on the pieces of the stream that was opened.
// What `open` has captured lives as long as the stream.
using Opened = std::move_only_function<void(std::expected<StreamPtr, Error>)>;
[[nodiscard]] StreamPtr opened_by(std::move_only_function<void(Opened)> open);

[[nodiscard]] StreamPtr failing(Error error);

// Writes a stream that needs no reactor to a file, which appears under its name only when it is complete and
// on disk. Returns the size of the file.
[[nodiscard]] std::expected<std::uint64_t, std::string> write_file(const std::string& path, Stream& stream);

}  // namespace quorate::backup
