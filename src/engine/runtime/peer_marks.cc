#include "runtime/peer_marks.h"

#include <chrono>
#include <utility>

#include <spdlog/spdlog.h>

#include "runtime/progress.h"
#include "storage/crc32c.h"

namespace quorate::runtime {
namespace {

constexpr const char* marks_file = "peer-marks";
constexpr std::size_t slot_bytes = 64;  // divides a sector, so that a torn write mixes only whole slots
constexpr std::size_t most_marks_bytes = 4U << 20U;
constexpr std::chrono::milliseconds between_mark_writes{20};

void append_number(std::string& out, std::uint64_t number) {
  for (unsigned byte = 0; byte < 8; ++byte) out += static_cast<char>(number >> (8 * byte));
}

std::uint64_t number_at(std::string_view slot, std::size_t offset) {
  std::uint64_t number = 0;
  for (unsigned byte = 0; byte < 8; ++byte)
    number |= std::uint64_t{static_cast<unsigned char>(slot[offset + byte])} << (8 * byte);
  return number;
}

std::string slot_of(ClusterId cluster, NodeId peer, const ProgressMark& mark) {
  std::string slot;
  for (const std::uint64_t number : {cluster.value, peer.value, mark.run, mark.batch})
    append_number(slot, number);
  slot += mark.tag;
  append_number(slot, storage::crc32c(slot));
  slot.resize(slot_bytes);
  return slot;
}

// Leaves out the slots that are damaged or belong to another cluster.
std::map<NodeId, ProgressMark> marks_in(std::string_view content, ClusterId cluster) {
  std::map<NodeId, ProgressMark> marks;
  for (; content.size() >= slot_bytes; content.remove_prefix(slot_bytes)) {
    const NodeId peer(number_at(content, 8));
    const ProgressMark mark{number_at(content, 16), number_at(content, 24),
                            std::string(content.substr(32, progress_tag_bytes))};
    if (content.starts_with(slot_of(cluster, peer, mark))) marks.emplace(peer, mark);
  }
  return marks;
}

}  // namespace

std::expected<std::unique_ptr<PeerMarks>, std::string> PeerMarks::open(storage::Disk& log_disk,
                                                                       const Identity& identity) {
  auto file = log_disk.open(marks_file);
  if (!file && file.error().kind == storage::IoErrorKind::not_found) file = log_disk.create(marks_file);
  if (!file) return std::unexpected(file.error().what);
  const auto size = (*file)->size();
  if (!size) return std::unexpected(size.error().what);
  auto content = (*file)->read(0, std::min<std::uint64_t>(*size, most_marks_bytes));
  if (!content) return std::unexpected(content.error().what);
  // After a restore the peers begin new logs too, and the marks of their old logs would accuse them.
  if (identity.incarnation == 1 && !content->empty()) {
    content->clear();
    auto emptied = (*file)->truncate(0);
    if (emptied) emptied = (*file)->sync();
    if (!emptied) return std::unexpected(emptied.error().what);
  }
  return std::make_unique<PeerMarks>(std::move(*file), identity.cluster,
                                     marks_in(*content, identity.cluster));
}

PeerMarks::PeerMarks(std::unique_ptr<storage::File> file, ClusterId cluster,
                     std::map<NodeId, ProgressMark> marks)
    : file_(std::move(file)), cluster_(cluster), marks_(std::move(marks)) {}

PeerMarks::~PeerMarks() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  wake_.notify_one();
  if (writer_.joinable()) writer_.join();
}

std::optional<ProgressMark> PeerMarks::of(NodeId peer) const {
  const std::lock_guard lock(mutex_);
  const auto found = marks_.find(peer);
  return found == marks_.end() ? std::nullopt : std::optional(found->second);
}

// Two nodes have two connections, so the marks of one run may overtake each other.
void PeerMarks::note(NodeId peer, const ProgressMark& mark) {
  if (mark.tag.size() != progress_tag_bytes) return;
  {
    const std::lock_guard lock(mutex_);
    const auto [kept, first] = marks_.try_emplace(peer);
    const bool new_run = first || kept->second.run != mark.run;
    if (!new_run && mark.batch <= kept->second.batch) return;
    kept->second = mark;
    sync_due_ = sync_due_ || new_run;
    if (std::exchange(unwritten_, true)) return;
  }
  if (!writer_.joinable()) writer_ = std::thread([this] { write_until_stopped(); });
  wake_.notify_one();
}

// If the disk fails, the log's own writes stop the node. The marks only serve other nodes, so this warns.
void PeerMarks::write_until_stopped() {
  bool warned = false;
  for (bool last = false; !last;) {
    std::unique_lock lock(mutex_);
    wake_.wait(lock, [this] { return unwritten_ || stopping_; });
    last = stopping_;
    unwritten_ = false;
    const bool sync = std::exchange(sync_due_, false) || last;
    std::string content;
    for (const auto& [peer, mark] : marks_) content += slot_of(cluster_, peer, mark);
    lock.unlock();
    auto written = file_->write(0, content);
    if (written && sync) written = file_->sync();
    if (!written && !std::exchange(warned, true))
      spdlog::warn("the progress of other nodes can not be recorded: {}", written.error().what);
    lock.lock();
    wake_.wait_for(lock, between_mark_writes, [this] { return stopping_; });
  }
}

}  // namespace quorate::runtime
