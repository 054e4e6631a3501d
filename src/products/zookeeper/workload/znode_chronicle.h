// What ZooKeeper's tree must hold at each zxid: the commands of the log executed once more, naively. Answers,
// local reads, watches and the time of sessions are judged by it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "replica/messages.h"
#include "sim/kernel/clock.h"
#include "zookeeper/model/reference_commands.h"
#include "zookeeper/workload/znode_access.h"

namespace quorate::sim {

class ZnodeChronicle {
 public:
  struct Ending {  // of a session by its time
    std::int64_t session = 0;
    Duration timeout{};
    Moment since{};  // when the last word of it was committed
  };
  struct Node {
    models::znode::Stat stat;
    std::string data;
    znode_access::List list;
    std::vector<std::string> children;
    friend bool operator==(const Node&, const Node&) = default;
  };

  ZnodeChronicle();

  // Executes the command. Returns the sessions that ended by time. `agreed`: as models::Place::agreed_time.
  std::vector<Ending> committed(const replica::Command& command, Moment now,
                                std::optional<Duration> agreed = {});
  // Those that must have ended by now, as EtcdChronicle tells it of leases.
  [[nodiscard]] std::vector<Ending> overdue(std::int64_t drift_ppm) const;

  // For commands that are unlike all others.
  [[nodiscard]] std::optional<models::znode::Answer> answer_to(const Bytes& command) const;
  // None: it was not there then.
  [[nodiscard]] std::optional<Node> node_at(const std::string& path, std::int64_t zxid) const;
  // The paths of all nodes that were there then.
  [[nodiscard]] std::vector<std::string> paths_at(std::int64_t zxid) const;
  // All changes but those of children, in their order.
  [[nodiscard]] const std::vector<models::znode::reference::Change>& changes() const { return changes_; }

 private:
  struct Heard {
    Duration timeout{};
    Moment since{};
    Moment begun{};  // when the tick was committed that its time begins with
  };
  struct Guard {
    std::int64_t czxid = 0;  // a later node of the same path has a list of its own
    znode_access::List list;
  };
  models::znode::Answer execute(const models::znode::Command& command, std::vector<std::int64_t>& ended);
  models::znode::Answer execute(const models::znode::Request& request);
  models::znode::Answer set_list(const models::znode::Request& request);
  models::znode::Answer reconfigure(const models::znode::Request& request);
  models::znode::Answer admit(models::znode::Request request, models::znode::Error error);
  void set_servers(std::string_view servers, std::int64_t time);
  void record_changes();
  void record(const std::string& path);
  void hear(std::int64_t session, Moment now);
  void tick(const models::znode::Tick& tick, Moment now);

  models::znode::reference::Model model_;
  std::map<std::string, Guard> guards_;  // by path; other nodes are open to anyone
  std::optional<std::string> servers_;
  std::map<std::int64_t, Heard> heard_;
  std::map<std::string, std::vector<std::pair<std::int64_t, std::optional<Node>>>> nodes_;  // by zxid
  std::vector<models::znode::reference::Change> changes_;
  std::size_t recorded_ = 0;                                          // of the model's changes
  std::unordered_map<std::uint64_t, models::znode::Answer> answers_;  // by hash of the command
  models::ClockReading last_tick_;
  Moment ticked_[2] = {};  // when the last two were committed, the latest first
  Moment steady_since_{};  // since when one leader's ticks follow each other closely
};

}  // namespace quorate::sim
