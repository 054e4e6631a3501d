// A survey as one viewer may see it: what the first screen and `quorate doctor` show.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "dashboard/survey.h"

namespace quorate::dashboard {

// silent: it is linked, and does not answer. beyond: only other nodes are linked to it.
BOOST_DEFINE_ENUM_CLASS(Reach, answers, silent, beyond, down)

struct Finding {
  Level level = Level::fine;
  std::string kind{};
  std::string says{};
  std::string next{};    // step
  std::size_t more = 0;  // of its kind, which are left out
};
BOOST_DESCRIBE_STRUCT(Finding, (), (level, kind, says, next, more))

struct NodeView {
  NodeId id{};
  std::string name{};
  std::string zone{};
  std::string duty{};
  std::string version{};
  Reach reach = Reach::down;
  std::size_t replicas = 0;
  std::size_t leads = 0;
  Duration uptime{};
  Duration clock_ahead{};
  double writes = 0;
  double reads = 0;
  Duration flush{};
  std::uint64_t bytes_on_disk = 0;
  std::uint64_t free_bytes = 0;
  std::vector<Certificate> certificates{};
  std::vector<Duration> round_trips{};  // to each node, in their order. 0: not measured; below: no link
};
BOOST_DESCRIBE_STRUCT(NodeView, (),
                      (id, name, zone, duty, version, reach, replicas, leads, uptime, clock_ahead, writes,
                       reads, flush, bytes_on_disk, free_bytes, certificates, round_trips))

struct MemberView {
  NodeId node{};
  bool votes = true;
  Reach reach = Reach::down;
  std::optional<std::uint64_t> lag{};  // committed entries that it has not applied; none: it has not told
  bool rejoining = false;
  std::string url{};
  std::string trouble{};  // why it serves no client
  bool stalled = false;   // it has applied nothing for a while, though others were further even before that
};
BOOST_DESCRIBE_STRUCT(MemberView, (), (node, votes, reach, lag, rejoining, url, trouble, stalled))

struct KeyspaceView {
  Replica whole{};  // what its nodes tell, put together
  std::vector<MemberView> members{};
  std::int64_t spare = 0;  // voters that may still fail; below 0 there is no quorum
  Level level = Level::fine;
};
BOOST_DESCRIBE_STRUCT(KeyspaceView, (), (whole, members, spare, level))

struct Moment {  // of the charts
  WallTime at{};
  double writes = 0;
  double reads = 0;
  Duration write{};
  Duration slowest_write{};
  Duration read{};
  Duration flush{};
};
BOOST_DESCRIBE_STRUCT(Moment, (), (at, writes, reads, write, slowest_write, read, flush))

struct EventView {
  Event event{};
  std::vector<NodeId> seen_by{};
};
BOOST_DESCRIBE_STRUCT(EventView, (), (event, seen_by))

struct OpenPorts {  // of one keyspace and one use, at all nodes
  std::string keyspace{};
  PortUse use = PortUse::clients;
  std::vector<std::string> urls{};
};
BOOST_DESCRIBE_STRUCT(OpenPorts, (), (keyspace, use, urls))

struct Overview {
  NodeId self{};
  WallTime at{};
  Finding verdict{};
  std::vector<Finding> findings{};  // the worst first
  std::vector<NodeView> nodes{};
  std::size_t keyspace_count = 0;
  std::vector<KeyspaceView> keyspaces{};  // the viewer's own first, then the worst
  Duration step{};
  Duration span{};
  std::vector<Moment> moments{};
  std::vector<EventView> events{};  // the latest first
  DevState dev{};
  std::vector<OpenPorts> open_ports{};
  std::uint64_t ports_untried = 0;  // a later overview may find more
};
BOOST_DESCRIBE_STRUCT(Overview, (),
                      (self, at, verdict, findings, nodes, keyspace_count, keyspaces, step, span, moments,
                       events, dev, open_ports, ports_untried))

struct Sight {
  std::string keyspace{};      // at whose port the viewer is
  bool whole = false;          // else only that keyspace, its shards and their nodes
  std::set<Bytes> readable{};  // of keys_in(): no other key is told
  std::string find{};          // in the names of the keyspaces that are listed
  std::size_t most_keyspaces = 200;
};

// The keys that a survey names of one keyspace.
[[nodiscard]] std::set<Bytes> keys_in(const Survey& survey, const std::string& keyspace);
// As a node that answers has it; null if none does, or if it is out of sight.
[[nodiscard]] const Replica* replica_in_sight(const Survey& survey, const Sight& sight,
                                              const std::string& keyspace);
[[nodiscard]] Overview overview_of(const Survey& survey, const Sight& sight);

}  // namespace quorate::dashboard
