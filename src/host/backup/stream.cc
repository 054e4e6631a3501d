#include "backup/stream.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <optional>
#include <utility>

#include <fcntl.h>
#include <unistd.h>

#include "storage/backup.h"
#include "storage/posix_disk.h"
#include "storage/seal.h"

namespace quorate::backup {
namespace {

constexpr std::size_t piece_bytes = 128U << 10U;  // other clients wait while a piece is made
constexpr std::string_view rows_magic = "QUORATE-SNAPSHOT";

class RowStream final : public Stream {
 public:
  RowStream(std::shared_ptr<const storage::Reader> state, std::unique_ptr<storage::Inspection> inspection)
      : writer_(std::move(state), std::move(inspection)) {}

  void next(Done done) override {
    Piece piece;
    writer_.fill(piece.bytes, piece_bytes);
    if (const auto& flaw = writer_.flaw()) return done(std::unexpected(damaged_state(*flaw)));
    piece.last = writer_.done();
    done(std::move(piece));
  }

 private:
  storage::BackupWriter writer_;
};

class SealedStream final : public Stream {
 public:
  SealedStream(Label label, StreamPtr content) : label_(std::move(label)), content_(std::move(content)) {}

  void next(Done done) override {
    content_->next([this, done = std::move(done)](Next piece) mutable {
      if (piece) seal(*piece);
      done(std::move(piece));
    });
  }

 private:
  void seal(Piece& piece) {
    std::string& bytes = piece.bytes;
    if (offset_ == 0) has_rows_ = bytes.starts_with(rows_magic);
    if (!has_rows_) label_first_page(bytes);
    offset_ += bytes.size();
    if (has_rows_ && piece.last) bytes += label_page(label_, bytes.substr(bytes.size() - row_count_bytes));
    hash_.add(bytes);
    if (piece.last) bytes += hash_.sum();
    if (piece.total != 0) piece.total += storage::seal_bytes;
  }

  void label_first_page(std::string& bytes) const {
    const std::uint64_t from = std::max<std::uint64_t>(offset_, label_offset);
    const std::uint64_t to = std::min<std::uint64_t>(offset_ + bytes.size(), label_offset + label_bytes);
    if (from < to) bytes.replace(from - offset_, to - from, encode(label_), from - label_offset, to - from);
  }

  Label label_;
  StreamPtr content_;
  storage::Sha256 hash_;
  std::uint64_t offset_ = 0;
  bool has_rows_ = false;
};

class LateStream final : public Stream {
 public:
  explicit LateStream(std::move_only_function<void(Opened)> open)
      : open_(std::make_shared<std::move_only_function<void(Opened)>>(std::move(open))) {}

  void next(Done done) override {
    if (stream_) return stream_->next(std::move(done));
    waiting_ = std::move(done);
    const auto open = open_;  // the stream may be destroyed during the call
    (*open)([this, alive = std::weak_ptr(alive_)](std::expected<StreamPtr, Error> opened) {
      if (alive.expired()) return;
      Done waiting = std::exchange(waiting_, nullptr);
      if (!opened) return waiting(std::unexpected(std::move(opened.error())));
      stream_ = *std::move(opened);
      stream_->next(std::move(waiting));
    });
  }

 private:
  std::shared_ptr<std::move_only_function<void(Opened)>> open_;
  Done waiting_;
  StreamPtr stream_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

std::expected<std::uint64_t, std::string> copy_to(std::FILE* file, Stream& stream) {
  std::uint64_t size = 0;
  for (bool last = false; !last;) {
    std::optional<Next> piece;
    stream.next([&piece](Next made) { piece = std::move(made); });
    if (!piece) return std::unexpected("this backup needs a running node");
    if (!*piece) return std::unexpected(piece->error().message);
    const std::string& bytes = (*piece)->bytes;
    if (std::fwrite(bytes.data(), 1, bytes.size(), file) != bytes.size())
      return std::unexpected(std::strerror(errno));
    size += bytes.size();
    last = (*piece)->last;
  }
  if (std::fflush(file) != 0 || fsync(fileno(file)) != 0) return std::unexpected(std::strerror(errno));
  return size;
}

}  // namespace

Error unconfirmed(const std::string& why) {
  return {
      Error::Kind::unavailable,
      why +
          ", so a backup could lack acknowledged writes. To save what this node has, run `quorate snapshot "
          "save FILE --without-quorum`, or stop the node and run `quorate snapshot save FILE --data-dir "
          "DIR`"};
}

Error damaged_state(const std::string& flaw) {
  return {Error::Kind::damaged,
          "the state of this member is damaged: " + flaw + ". Take the snapshot from another one"};
}

StreamPtr rows_of(std::shared_ptr<const storage::Reader> state,
                  std::unique_ptr<storage::Inspection> inspection) {
  return std::make_unique<RowStream>(std::move(state), std::move(inspection));
}

StreamPtr sealed(Label label, StreamPtr content) {
  return std::make_unique<SealedStream>(std::move(label), std::move(content));
}

StreamPtr opened_by(std::move_only_function<void(Opened)> open) {
  return std::make_unique<LateStream>(std::move(open));
}

StreamPtr failing(Error error) {
  return opened_by([error = std::move(error)](Opened opened) { opened(std::unexpected(error)); });
}

std::expected<std::uint64_t, std::string> write_file(const std::string& path, Stream& stream) {
  const std::string part = path + ".part";
  const int descriptor = open(part.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  std::FILE* file = descriptor < 0 ? nullptr : fdopen(descriptor, "w");
  if (file == nullptr) return std::unexpected("cannot create " + part + ": " + std::strerror(errno));
  auto size = copy_to(file, stream);
  std::fclose(file);
  if (size && std::rename(part.c_str(), path.c_str()) != 0) size = std::unexpected(std::strerror(errno));
  if (!size) {
    unlink(part.c_str());
    return std::unexpected(path + " is not saved: " + size.error());
  }
  std::error_code ignored;
  const auto directory = std::filesystem::absolute(path, ignored).parent_path();
  if (auto synced = storage::sync_directory_at(directory.string()); !synced)
    return std::unexpected(synced.error().what);
  return size;
}

}  // namespace quorate::backup
