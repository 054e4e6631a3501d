// Counts what the clients of one replica ask at this node. It takes the time of one request at a time, and
// looks at the keys of about a hundred commands a second, so its cost does not grow with the load.
#pragma once

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "dashboard/heat.h"
#include "node/probe.h"
#include "observatory/recorder.h"

namespace quorate::server {

class Meter final : public node::Probe {
 public:
  struct Election {
    dashboard::WallTime at;
    NodeId leader;  // none: the last one is lost
    Epoch epoch;
  };

  explicit Meter(node::Keyspace& keyspace);

  [[nodiscard]] bool idle() const { return resting_ && point_.writes + point_.reads == 0 && untold_.empty(); }
  [[nodiscard]] dashboard::Point take_point(Duration passed);  // since the last one
  [[nodiscard]] std::vector<Election> take_elections() { return std::exchange(untold_, {}); }
  void describe(dashboard::Replica& replica) const;

  [[nodiscard]] bool begin_tape(std::uint64_t id);  // false: too many run
  [[nodiscard]] std::optional<dashboard::Tape> end_tape(std::uint64_t id);

  dashboard::Subject::KeysOf keys_of = nullptr;
  dashboard::Replica last;  // as the logbook saw it

 private:
  void proposing(const Bytes& command, replica::Done& done) override;
  void reading(replica::ReadDone& done) override;
  void leader_changed(NodeId leader, Epoch epoch) override;
  void sent(NodeId to, const Bytes& frame) override;
  void received(NodeId from, const Bytes& frame) override;
  void persisting(Ticket ticket, const std::vector<Write>& writes) override;
  void persisted(Ticket upto) override;
  void stepped() override;

  template <class Done>
  void take_time(Done& done, bool& running, dashboard::Timing dashboard::Point::* timing);

  node::Keyspace& keyspace_;
  dashboard::Point point_;
  double writes_ = 0;  // a second
  double reads_ = 0;
  bool resting_ = true;  // the rates have faded
  bool times_write_ = false;
  bool times_read_ = false;
  std::uint64_t stride_ = 1;  // one of so many commands is looked at
  std::uint64_t skip_ = 0;
  std::uint64_t looked_at_ = 0;
  dashboard::Heat keys_;
  dashboard::Heat ranges_;
  NodeId leader_;
  std::uint64_t generation_ = 0;
  std::vector<Election> untold_;
  std::vector<Instant> elected_;  // lately
  std::map<std::uint64_t, Recorder> recorders_;
};

}  // namespace quorate::server
