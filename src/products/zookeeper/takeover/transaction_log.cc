#include "zookeeper/takeover/transaction_log.h"

#include <algorithm>

#include <fmt/format.h>

#include "zookeeper/takeover/files.h"

namespace quorate::server::takeover::zookeeper {

namespace {

// A checksum, a transaction behind its length, and the letter B.
struct LogRecord {
  static constexpr std::size_t framing = sizeof(std::int64_t) + sizeof(std::int32_t) + 1;

  explicit LogRecord(std::string_view bytes) {
    jute::Reader in(bytes);
    sum = in.int64();
    length = in.int32();
    const auto size = static_cast<std::size_t>(length);
    if (length > 0 && size < in.left().size() && in.left()[size] == 'B') body = in.left().substr(0, size);
  }
  [[nodiscard]] bool sound() const { return !body.empty() && sum >> 32U == 0 && sum == checksum(body); }

  std::int64_t sum = 0;
  std::int32_t length = 0;
  std::string_view body;  // empty: the record is not complete
};

// The last transaction among the sound records that stand anywhere in these bytes; 0 if there is none.
std::int64_t last_zxid_within(std::string_view bytes) {
  std::int64_t last = 0;
  for (std::size_t at = 0; at < bytes.size();) {
    const LogRecord record(bytes.substr(at));
    const auto header = record.sound() ? jute::decode<TxnHeader>(record.body) : std::nullopt;
    if (header) last = std::max(last, header->zxid);
    at += header ? record.body.size() + LogRecord::framing : 1;
  }
  return last;
}

class LogFile {
 public:
  LogFile(std::string name, const Rules& rules, Past& past)
      : name_(std::move(name)), rules_(rules), past_(past) {}

  // A file is named after its first transaction. So it shows a gap even if the server died before it wrote
  // one.
  void check_name(std::int64_t first_zxid) {
    if (first_zxid > past_.snapshot) note_gap_before(first_zxid);
  }

  std::expected<void, std::string> read(std::string_view whole) {
    jute::Reader in(whole);
    FileHeader header;
    jute::read(in, header);
    if (!in.ok() || header.magic != log_magic)
      return std::unexpected(name_ + ": this is no log of ZooKeeper");
    for (std::size_t at = whole.size() - in.left().size();;) {
      const LogRecord record(whole.substr(at));
      const auto wrong = [&](const std::string& why) {
        return std::unexpected(fmt::format("{}: the record at byte {} {}", name_, at, why));
      };
      if (record.length > 0 && static_cast<std::size_t>(record.length) > 2 * rules_.max_buffer) {
        return wrong(record.sound()
                         ? fmt::format("has {} bytes. Set jute.maxbuffer as ZooKeeper had it", record.length)
                         : "is damaged");
      }
      if (record.length >= 0 && record.body.empty()) {
        end_at(at, whole.substr(at));
        return {};
      }
      if (!record.sound()) return wrong("is damaged");
      if (!apply(record.body)) return wrong("is unknown");
      at += record.body.size() + LogRecord::framing;
    }
  }

 private:
  // Files are filled with zeroes in advance. A server that dies leaves a part of a record in front of them.
  void end_at(std::size_t at, std::string_view rest) {
    rest = rest.substr(0, rest.find_last_not_of('\0') + 1);
    if (rest.empty()) return;
    if (const std::int64_t hidden = last_zxid_within(rest); hidden > past_.zxid) {
      past_.losses.push_back(
          fmt::format("{}: damage at byte {} hides the transactions up to {:#x}", name_, at, hidden));
    } else {
      past_.remarks.push_back(fmt::format("{}: the record at byte {} was not written whole", name_, at));
    }
  }

  void note_gap_before(std::int64_t zxid) {
    const bool new_epoch = epoch_of(zxid) > epoch_of(past_.zxid);
    const std::int64_t next = (new_epoch ? start_of_epoch(epoch_of(zxid)) : past_.zxid) + 1;
    if (zxid <= next) return;
    past_.losses.push_back(
        fmt::format("{}: the transactions between {:#x} and {:#x} are missing", name_, past_.zxid, zxid));
  }

  bool apply(std::string_view record) {
    jute::Reader in(record);
    TxnHeader header;
    jute::read(in, header);
    if (!in.ok()) return false;
    past_.times.emplace_back(header.zxid, header.time);
    if (past_.transactions == 0 && header.zxid <= past_.snapshot) return true;
    note_gap_before(header.zxid);
    past_.zxid = std::max(past_.zxid, header.zxid);
    ++past_.transactions;
    return past_.tree.apply(header, in.left());
  }

  std::string name_;
  const Rules& rules_;
  Past& past_;
};

}  // namespace

std::expected<void, std::string> replay_logs(const std::filesystem::path& directory, const Rules& rules,
                                             Past& past) {
  auto files = numbered_files(directory, "log");
  // The last that begins within the snapshot, and all behind it.
  const auto behind = std::ranges::upper_bound(files, past.snapshot, {}, &NumberedFile::zxid);
  if (behind != files.begin()) files.erase(files.begin(), std::prev(behind));
  for (const NumberedFile& file : files) {
    const auto whole = read_file(file.path);
    if (!whole) return std::unexpected(whole.error());
    LogFile log(file.path.string(), rules, past);
    const auto transactions_before = past.transactions;
    if (!whole->empty() || &file != &files.back()) {  // else the server died as it made the file
      if (auto read = log.read(*whole); !read) return read;
    }
    if (past.transactions == transactions_before) log.check_name(file.zxid);
  }
  return {};
}

}  // namespace quorate::server::takeover::zookeeper
