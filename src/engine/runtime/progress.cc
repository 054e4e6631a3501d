#include "runtime/progress.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <optional>
#include <sstream>
#include <utility>

#include <spdlog/spdlog.h>

#include "core/codec.h"
#include "core/id_text.h"
#include "crypto/sha256.h"
#include "runtime/keys.h"
#include "storage/crc32c.h"

namespace quorate::runtime {

struct StoredStarts {
  std::string owner;
  bool complete = false;
  std::vector<std::uint64_t> runs;
  std::vector<std::uint64_t> batches;
};
BOOST_DESCRIBE_STRUCT(StoredStarts, (), (owner, complete, runs, batches))

namespace {

constexpr const char* starts_file = "/starts";
constexpr const char* outdated_file = "/outdated";
constexpr std::size_t most_starts = 256;

std::optional<std::string> content_of(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  if (!file) return std::nullopt;
  std::ostringstream content;
  content << file.rdbuf();
  return content.str();
}

std::string with_checksum(const std::string& body) {
  return std::to_string(storage::crc32c(body)) + "\n" + body;
}

// Without the file, marks are compared with the end of the log alone. That notices fewer old copies, but
// never accuses a sound directory. So damage to this file is no reason to stop.
std::optional<StoredStarts> read_starts(const std::string& path) {
  const auto content = content_of(path);
  if (!content) return std::nullopt;
  const std::string body = content->substr(content->find('\n') + 1);
  const auto stored = codec::decode<StoredStarts>(Bytes::copy(body));
  if (with_checksum(body) == *content && stored && stored->runs.size() == stored->batches.size())
    return *stored;
  spdlog::warn("{} is damaged, and is begun anew. Check the disk", path);
  return std::nullopt;
}

}  // namespace

std::expected<Progress, std::string> Progress::begin(std::string log_directory, const Identity& identity,
                                                     const crypto::Key& key, std::uint64_t run,
                                                     std::uint64_t batch) {
  Progress progress;
  progress.directory_ = std::move(log_directory);
  progress.owner_ = "node " + to_hex(identity.node) + " of cluster " + to_hex(identity.cluster);
  // Ed25519 signatures are deterministic, and the node signs this text for nobody else.
  progress.secret_ = crypto::sha256(key.sign("quorate progress marks of " + progress.owner_));

  // A restore or a new cluster may leave the files of the log before it behind.
  const bool first_start = identity.incarnation == 1;
  const std::string outdated_path = progress.directory_ + outdated_file;
  if (const auto text = content_of(outdated_path)) {
    if (!first_start && text->starts_with(progress.owner_ + "\n")) {
      std::string reason;
      std::getline(std::istringstream(text->substr(progress.owner_.size() + 1)), reason);
      return std::unexpected(outdated_path + " records why this node has stopped: " + reason);
    }
    std::error_code error;
    std::filesystem::remove(outdated_path, error);
    if (error) return std::unexpected(outdated_path + " can not be removed: " + error.message());
  }

  auto kept = first_start ? std::nullopt : read_starts(progress.directory_ + starts_file);
  if (!kept || kept->owner != progress.owner_) kept = StoredStarts{progress.owner_, first_start, {}, {}};
  if (kept->runs.size() >= most_starts) {
    kept->runs.erase(kept->runs.begin());
    kept->batches.erase(kept->batches.begin());
    kept->complete = false;
  }
  kept->runs.push_back(run);
  kept->batches.push_back(batch);
  const auto saved =
      write_private(progress.directory_, starts_file, with_checksum(codec::encode(*kept).str()));
  if (!saved) return std::unexpected(saved.error());

  progress.complete_ = kept->complete;
  for (std::size_t i = 0; i < kept->runs.size(); ++i)
    progress.starts_.push_back({kept->runs[i], kept->batches[i]});
  return progress;
}

// The hash is cut short, so nobody can extend a tag to a longer text.
std::string Progress::tag_of(std::uint64_t run, std::uint64_t batch) const {
  return crypto::sha256(secret_ + std::to_string(run) + " " + std::to_string(batch))
      .substr(0, progress_tag_bytes);
}

ProgressMark Progress::mark(std::uint64_t batch) const {
  return {starts_.back().run, batch, tag_of(starts_.back().run, batch)};
}

Progress::Verdict Progress::judge(const ProgressMark& mark, std::uint64_t last_batch) const {
  const auto its = std::ranges::find(starts_, mark.run, &Start::run);
  const bool listed = its != starts_.end();
  if (mark.tag != tag_of(mark.run, mark.batch))
    return complete_ && !listed ? Verdict::made_by_a_predecessor : Verdict::consistent;
  // A run that is not listed either ended before the oldest listed one began, or is missing from this disk.
  const auto next = listed ? std::next(its) : starts_.begin();
  const std::uint64_t reached = next == starts_.end() ? last_batch : next->batch;
  return mark.batch <= reached ? Verdict::consistent : Verdict::set_back;
}

std::expected<void, std::string> Progress::mark_outdated(const std::string& reason) const {
  return write_private(directory_, outdated_file, owner_ + "\n" + reason + "\n");
}

}  // namespace quorate::runtime
