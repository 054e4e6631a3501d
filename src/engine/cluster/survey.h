// Asks every node what it leads and how busy it is. That changes too often for the atlas, and only people
// ask.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <vector>

#include "cluster/hosting.h"
#include "cluster/pulse.h"
#include "cluster/site.h"

namespace quorate::cluster {

class Survey {
 public:
  using Loads = std::map<NodeId, Load>;  // of those that have answered
  using Surveyed = std::move_only_function<void(const Loads&)>;

  Survey(Site& site, const Pulse& pulse, const Hosting& hosting)
      : site_(&site), pulse_(&pulse), hosting_(&hosting) {}

  void ask(Surveyed done);  // later, within about an election time-out
  void on(NodeId from, const Inquire& inquire) { site_->send(from, own(inquire.id)); }
  void on(NodeId from, Load load);
  void finish();
  void tend();  // counts requests

 private:
  [[nodiscard]] Load own(std::uint64_t id) const;
  void begin();

  Site* site_;
  const Pulse* pulse_;
  const Hosting* hosting_;
  std::vector<Surveyed> waiting_;
  std::vector<Surveyed> next_;  // they came after the question had gone out
  std::uint64_t id_ = 0;
  std::set<NodeId> silent_;
  Loads loads_;
  std::uint64_t requests_ = 0;
  Instant counted_at_;
  std::uint64_t rate_ = 0;
};

using Leaders = std::map<Serial, std::pair<NodeId, Led>>;
[[nodiscard]] Leaders leaders_in(const Survey::Loads& loads);

}  // namespace quorate::cluster
