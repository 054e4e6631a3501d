// Which members live, and how busy they are. Both go round by SWIM. Only speed rests on this: a member that
// is taken for dead may be alive.
#pragma once

#include <cstdint>
#include <map>
#include <memory>

#include "core/dissemination.h"
#include "redis/ring/site.h"

namespace quorate::eventual {

struct Load {
  std::uint64_t requests_a_second = 0;  // of its own clients
  Duration delay{};                     // at its disk, and until its reactor gets to something
};
BOOST_DESCRIBE_STRUCT(Load, (), (requests_a_second, delay))

class Peers {
 public:
  struct Peer {
    Instant heard;
    dissemination::Standing standing = dissemination::Standing::suspect;
    bool silent = false;  // nothing has come since it was missed
    Load load{};
    Duration round_trip{};
    Status status{};  // the last that it has told
  };

  explicit Peers(Site& site) : site_(&site) {}

  void follow_charter();  // the first call with this member in it starts the gossip
  void heard(const Status& status);
  void on(NodeId from, const Gossip& gossip) { step(Receive<Bytes>{from, gossip.message}); }
  void timer(TimerId id);    // from Timer::first_of_gossip on
  void tend(Duration late);  // that was so much later than it was due

  void answered(NodeId member, Duration after);
  void lags(NodeId member, Duration by);
  void missed(NodeId member, Instant asked);

  [[nodiscard]] bool reachable(NodeId member) const;
  [[nodiscard]] Duration delay(NodeId member) const;                          // to be expected of an answer
  [[nodiscard]] const std::map<NodeId, Peer>& all() const { return peers_; }  // but for this member
  [[nodiscard]] const Load& own_load() const { return load_; }

 private:
  void step(dissemination::Protocol::In&& input);
  void note(const dissemination::PeerState& state);

  Site* site_;
  std::unique_ptr<dissemination::Protocol> gossip_;
  std::map<NodeId, Peer> peers_;
  Load load_;  // as it was published
  Duration lateness_{};
  std::uint64_t requests_ = 0;
  Instant counted_at_;
};

}  // namespace quorate::eventual
