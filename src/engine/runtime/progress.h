// How far a node's log has come, in a form that lets its peers remind it (docs/adr/0036-*.md).
//
// The node hands its peers marks: "in this run, my log was durable up to this batch". A later start gets the
// last mark back. If the log on the disk never came that far in that run, the disk was set back, and the node
// has forgotten promises. A mark is only made after its batch is durable, so a crash never contradicts one.
//
// The files are in the log's directory, so that they are copied and lost together with the log:
//
//   starts     the latest runs, each with the batch at which it began, which is where the one before ended
//   outdated   why this node has stopped; it does not start while the file is there
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "crypto/key.h"
#include "runtime/identity.h"
#include "runtime/node_channel.h"

namespace quorate::runtime {

inline constexpr std::size_t progress_tag_bytes = 16;

// A reason to stop has these words if the cluster is known to be a pool, where a node is replaced
// differently.
inline constexpr const char* in_a_pool_note = " (the cluster is a pool)";

class Progress {
 public:
  struct Start {
    std::uint64_t run = 0;
    std::uint64_t batch = 0;
  };

  // Records this start durably. `batch` is the last one in the log. Fails for a directory that is outdated.
  [[nodiscard]] static std::expected<Progress, std::string> begin(std::string log_directory,
                                                                  const Identity& identity,
                                                                  const crypto::Key& key, std::uint64_t run,
                                                                  std::uint64_t batch);

  [[nodiscard]] ProgressMark mark(std::uint64_t batch) const;

  enum class Verdict : std::uint8_t {
    consistent,
    set_back,  // this node has made the mark, and its disk lacks what the mark stands for
    // The mark was made with another key, and before this data directory began. Nothing proves that it is
    // genuine, so it only counts if the peer is trusted.
    made_by_a_predecessor,
  };
  [[nodiscard]] Verdict judge(const ProgressMark& mark, std::uint64_t last_batch) const;

  // Keeps the node from starting again, since the peer that knew better may be down by then.
  [[nodiscard]] std::expected<void, std::string> mark_outdated(const std::string& reason) const;

 private:
  [[nodiscard]] std::string tag_of(std::uint64_t run, std::uint64_t batch) const;

  std::string directory_;
  std::string owner_;  // names cluster and node
  std::string secret_;
  std::vector<Start> starts_;  // the oldest first; the last one is this run
  bool complete_ = false;      // the first of them is the first of this data directory
};

}  // namespace quorate::runtime
