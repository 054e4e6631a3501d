// Merges what the nodes tell of one watch. Honest nodes tell the same revisions in the same order, however
// they cut them into responses. So the next revision is the one that f + 1 nodes have next, with the same
// events.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "api/proto/rpc.pb.h"

namespace quorate::proxy {

class WatchTally {
 public:
  struct Revision {
    std::int64_t number = 0;
    std::string events{};  // an encoded WatchResponse with nothing else
    friend bool operator==(const Revision&, const Revision&) = default;
  };
  struct End {
    std::int64_t compact_revision = 0;
    std::string reason{};
    friend bool operator==(const End&, const End&) = default;
  };

  WatchTally(std::size_t nodes, std::size_t witnesses, std::int64_t start)
      : feeds_(nodes), witnesses_(witnesses), through_(start - 1) {}

  void hear(std::size_t node, const etcdserverpb::WatchResponse& response);
  // The revision at which to open the node's stream. Nothing while revisions of its last stream wait.
  [[nodiscard]] std::optional<std::int64_t> resume_at(std::size_t node) const;
  [[nodiscard]] std::size_t waiting_bytes(std::size_t node) const { return feeds_[node].bytes; }

  [[nodiscard]] bool created() const;
  // The next agreed revision, unless it is above `limit`.
  std::optional<Revision> take(std::int64_t limit = INT64_MAX);
  // Every event up to this revision has been taken.
  [[nodiscard]] std::int64_t through() const { return through_; }
  // True once each time that f + 1 nodes have sent a periodic progress notification.
  bool take_reminder();
  [[nodiscard]] std::optional<End> end() const;

 private:
  struct Feed {
    std::deque<Revision> waiting;
    std::size_t bytes = 0;
    std::int64_t through = 0;
    std::int64_t compacted = 0;
    bool created = false;
    bool reminded = false;
    std::optional<End> end;
  };

  template <class Says>
  [[nodiscard]] bool witnessed(Says says) const;
  void advance(std::int64_t to);

  std::vector<Feed> feeds_;
  std::size_t witnesses_;
  std::int64_t through_;
};

}  // namespace quorate::proxy
