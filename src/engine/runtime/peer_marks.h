// The last progress mark (progress.h) of each peer, kept in the file `peer-marks` in the log's directory.
//
// Marks arrive with nearly every write, so a thread of its own writes them in place, at most every 20 ms. It
// syncs the file only for the first mark of a peer's run, and at the end. A mark that a power loss takes
// leaves an earlier one, which is just as true.
#pragma once

#include <condition_variable>
#include <expected>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

#include "runtime/identity.h"
#include "runtime/node_channel.h"
#include "storage/disk.h"

namespace quorate::runtime {

class PeerMarks {
 public:
  [[nodiscard]] static std::expected<std::unique_ptr<PeerMarks>, std::string> open(storage::Disk& log_disk,
                                                                                   const Identity& identity);
  PeerMarks(std::unique_ptr<storage::File> file, ClusterId cluster, std::map<NodeId, ProgressMark> marks);
  ~PeerMarks();  // writes what is still unwritten
  PeerMarks(const PeerMarks&) = delete;
  PeerMarks& operator=(const PeerMarks&) = delete;

  [[nodiscard]] std::optional<ProgressMark> of(NodeId peer) const;
  void note(NodeId peer, const ProgressMark& mark);

 private:
  void write_until_stopped();

  std::unique_ptr<storage::File> file_;
  ClusterId cluster_;
  mutable std::mutex mutex_;
  std::condition_variable wake_;
  std::map<NodeId, ProgressMark> marks_;
  bool unwritten_ = false;
  bool sync_due_ = false;
  bool stopping_ = false;
  std::thread writer_;  // it begins with the first mark, so a node without peers has none
};

}  // namespace quorate::runtime
