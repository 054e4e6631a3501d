// Which nodes of the pool live, by gossip. Each node sends about the same whether they are ten or a thousand.
// Only progress rests on the pulse: a node that it takes for dead may be alive.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "cluster/placement.h"
#include "cluster/site.h"
#include "core/dissemination.h"

namespace quorate::cluster {

class Pulse {
 public:
  using Standing = dissemination::Standing;
  // A node's standing has changed, or it is alive as another process.
  using Changed = std::function<void(NodeId, Standing)>;

  Pulse(Site& site, Changed changed) : site_(&site), changed_(std::move(changed)) {}

  void follow_atlas();  // the first call starts it
  void receive(NodeId from, const Gossip& gossip);
  void timer(TimerId id);  // from Timer::first_of_pulse on

  [[nodiscard]] Standing standing(NodeId node) const;
  [[nodiscard]] bool alive(NodeId node) const { return standing(node) == Standing::alive; }
  [[nodiscard]] bool heard_alive(NodeId node) const;  // and not only taken for it since this node's start
  [[nodiscard]] bool dead(NodeId node) const { return standing(node) >= Standing::dead; }
  [[nodiscard]] Health health() const;
  [[nodiscard]] std::optional<Traits> traits(NodeId node) const;  // none: not heard since this node's start

 private:
  struct Seen {
    Standing standing = Standing::suspect;
    Instant since;
    Bytes process{};
    bool known = false;  // to the gossip
    std::optional<Traits> traits{};
  };

  void start();
  struct Asker {  // whose gossip is being answered
    NodeId node;
    Duration sent;
  };
  void step(dissemination::Protocol::In&& input, Asker asker = {});
  void carry_out(Asker asker);
  void measure(NodeId node, Duration trip);
  void note(const dissemination::PeerState& state);

  Site* site_;
  Changed changed_;
  std::unique_ptr<dissemination::Protocol> protocol_;
  std::map<NodeId, Seen> seen_;
  std::map<NodeId, Duration> trips_;  // the latest to each
};

}  // namespace quorate::cluster
