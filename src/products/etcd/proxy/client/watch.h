// One watch at all nodes. A stream that breaks is opened again where the watch stands. So is a stream that
// was closed because too many of its events waited: neither a liar nor a slow reader can fill the memory.
#pragma once

#include "etcd/proxy/client/nodes.h"
#include "etcd/proxy/client/watch_tally.h"

namespace quorate::proxy {

class Watch {
 public:
  // The start revision must be above 0 (Client::revision). `changed` says that the tally may have news; it
  // may destroy the watch.
  Watch(Nodes& nodes, etcdserverpb::WatchCreateRequest request, Metadata metadata,
        std::function<void()> changed);
  ~Watch();
  Watch(const Watch&) = delete;
  Watch& operator=(const Watch&) = delete;

  [[nodiscard]] WatchTally& tally() { return tally_; }
  // Asks the nodes for progress until the tally is through this revision.
  void reach(std::int64_t revision);
  // f + 1 nodes have ended a watch that requires a leader.
  [[nodiscard]] bool leaderless() const;
  // The watch was created, but f + 1 nodes refuse to open it again with its token. It takes a new login to go
  // on behind tally().through().
  [[nodiscard]] bool outlived_token() const;

 private:
  struct Stream {
    Nodes::Id id = 0;
    bool asked_for_progress = false;
    bool leaderless = false;
    bool refused_token = false;
  };

  void open(std::size_t node);
  void hear(std::size_t node, std::string_view message);
  void tend();
  void tend_later();
  void hurry();
  void tell() const;

  Nodes& nodes_;
  etcdserverpb::WatchCreateRequest request_;
  Metadata metadata_;
  std::function<void()> changed_;
  WatchTally tally_;
  std::vector<Stream> streams_;
  std::int64_t wanted_ = 0;
  unsigned doublings_ = 0;
  client::Loop::Handle timer_;
};

}  // namespace quorate::proxy
