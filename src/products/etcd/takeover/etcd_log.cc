#include "etcd/takeover/etcd_log.h"

#include <algorithm>
#include <filesystem>
#include <utility>
#include <vector>

#include "etcd/model/wire.h"
#include "storage/crc32c.h"
#include "storage/posix_disk.h"

namespace quorate::server::takeover {

namespace {

namespace fs = std::filesystem;
namespace wire = models::etcd::wire;

enum class Kind : std::uint8_t { metadata = 1, entry = 2, state = 3, checksum = 4, snapshot = 5 };

struct Record {
  Kind kind{};
  std::uint32_t checksum = 0;
  std::string_view data;
};

constexpr std::uint64_t length_bytes = 8;
constexpr std::uint64_t sector_bytes = 512;

std::uint64_t little_endian(std::string_view bytes) {
  std::uint64_t v = 0;
  for (std::size_t i = bytes.size(); i-- > 0;) v = v << 8U | static_cast<unsigned char>(bytes[i]);
  return v;
}

bool parse(std::string_view bytes, Record& record) {
  record = {};
  wire::Fields fields(bytes);
  while (fields.next()) {
    if (fields.is(1, wire::Type::varint)) record.kind = static_cast<Kind>(fields.integer());
    if (fields.is(2, wire::Type::varint)) record.checksum = static_cast<std::uint32_t>(fields.integer());
    if (fields.is(3, wire::Type::bytes)) record.data = fields.bytes();
  }
  return fields.ok();
}

// A sector that a crash kept from being written is still of zeroes.
bool is_torn(std::string_view bytes, std::uint64_t at) {
  while (!bytes.empty()) {
    const auto sector = bytes.substr(0, sector_bytes - at % sector_bytes);
    if (std::ranges::all_of(sector, [](char c) { return c == '\0'; })) return true;
    at += sector.size();
    bytes.remove_prefix(sector.size());
  }
  return false;
}

class Reading {
 public:
  explicit Reading(Index from) : from_(from) {}

  std::expected<void, std::string> read(const fs::path& path, bool last) {
    const auto file = storage::open_to_read(path.string());
    if (!file) return std::unexpected(file.error().what);
    for (std::uint64_t at = 0;;) {
      const auto length = (*file)->read(at, length_bytes);
      if (!length) return std::unexpected(length.error().what);
      const std::uint64_t field = little_endian(*length);
      if (length->size() < length_bytes || field == 0) return {};  // room for more
      const std::uint64_t size = field << 8U >> 8U;
      const std::uint64_t filling = field >> 63U != 0 ? field >> 56U & 7U : 0;
      const auto whole = (*file)->size();
      const bool fits = whole && size <= *whole && at + length_bytes + size + filling <= *whole;
      const auto bytes = fits ? (*file)->read(at + length_bytes, size + filling) : std::string();
      if (!bytes) return std::unexpected(bytes.error().what);
      Record record;
      const bool parsed = fits && parse(std::string_view(*bytes).substr(0, size), record);
      if (parsed && !continues(record)) {
        return std::unexpected(path.string() +
                               ": it does not continue the file before it. A file is missing, or cut off");
      }
      if (!parsed || !take(record)) {
        if (last && (!fits || is_torn(*bytes, at + length_bytes))) return {};
        return std::unexpected(path.string() + ": it is damaged at byte " + std::to_string(at));
      }
      at += length_bytes + size + filling;
    }
  }

  std::expected<EtcdLog, std::string> finish(const std::string& directory) {
    if (log_.node.none()) return std::unexpected(directory + ": the log names no member");
    Index last = from_;
    const auto missing_before = [&](Index index) {
      return std::unexpected(directory + ": entries are missing between " + to_string(last) + " and " +
                             to_string(index));
    };
    for (const auto& entry : log_.entries) {
      if (entry.index != last.next()) return missing_before(entry.index);
      last = entry.index;
    }
    if (last < log_.end.index) return missing_before(log_.end.index.next());
    return std::move(log_);
  }

 private:
  // A file begins with the checksum of those before it. etcd deletes the oldest, so the first may have any.
  [[nodiscard]] bool continues(const Record& record) const {
    return record.kind != Kind::checksum || checksum_ == 0 || record.checksum == checksum_;
  }

  bool take(const Record& record) {
    if (record.kind == Kind::checksum) {
      checksum_ = record.checksum;
      return true;
    }
    checksum_ = storage::crc32c(record.data, checksum_);
    if (record.checksum != checksum_) return false;
    if (record.kind == Kind::entry) return entry(record.data);
    std::uint64_t numbers[4] = {};
    wire::Fields fields(record.data);
    while (fields.next()) {
      for (std::uint32_t i = 1; i < 4; ++i) {
        if (fields.is(i, wire::Type::varint)) numbers[i] = static_cast<std::uint64_t>(fields.integer());
      }
    }
    if (record.kind == Kind::metadata) {
      log_.node = NodeId(numbers[1]);
      log_.cluster = ClusterId(numbers[2]);
    }
    if (record.kind == Kind::snapshot) snapshot({Epoch(numbers[2]), Index(numbers[1])});
    return fields.ok();
  }

  static void drop_from(std::deque<EtcdEntry>& entries, Index index) {
    while (!entries.empty() && entries.back().index >= index) entries.pop_back();
  }

  // One that is ahead of the log came from a leader, and replaces the log.
  void snapshot(EtcdLog::End end) {
    if (end <= log_.end) return;
    log_.end = end;
    drop_from(log_.entries, end.index);
    drop_from(log_.changes, end.index);
  }

  // One takes the place of those that stood there and behind: another leader knew better.
  bool entry(std::string_view data) {
    EtcdEntry entry;
    wire::Fields fields(data);
    while (fields.next()) {
      if (fields.is(1, wire::Type::varint)) entry.of_members = fields.integer() != 0;
      if (fields.is(2, wire::Type::varint)) entry.term = Epoch(static_cast<std::uint64_t>(fields.integer()));
      if (fields.is(3, wire::Type::varint)) entry.index = Index(static_cast<std::uint64_t>(fields.integer()));
      if (fields.is(4, wire::Type::bytes)) entry.data = fields.bytes();
    }
    if (!fields.ok()) return false;
    log_.end = {entry.term, entry.index};
    drop_from(log_.entries, entry.index);
    drop_from(log_.changes, entry.index);
    if (entry.of_members) log_.changes.push_back(entry);
    if (entry.index > from_) log_.entries.push_back(std::move(entry));
    return true;
  }

  Index from_;
  std::uint32_t checksum_ = 0;
  EtcdLog log_;
};

}  // namespace

std::expected<EtcdLog, std::string> read_etcd_log(const std::string& directory, Index from) {
  std::vector<fs::path> files;
  std::error_code error;
  for (fs::directory_iterator it(directory, error), end; !error && it != end; it.increment(error)) {
    if (it->path().extension() == ".wal") files.push_back(it->path());
  }
  if (error) return std::unexpected(directory + ": " + error.message());
  if (files.empty()) return std::unexpected(directory + ": there is no log in it");
  std::ranges::sort(files);  // by their numbers
  Reading reading(from);
  for (const auto& file : files) {
    if (auto read = reading.read(file, &file == &files.back()); !read) return std::unexpected(read.error());
  }
  return reading.finish(directory);
}

}  // namespace quorate::server::takeover
