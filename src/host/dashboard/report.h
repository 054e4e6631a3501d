// What a node tells of itself when a dashboard asks. Nodes send it to each other, so new fields go at the
// end.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <boost/describe.hpp>

#include "core/bytes.h"
#include "core/ids.h"
#include "core/time.h"

namespace quorate::dashboard {

using WallTime = Duration;                                    // since 1970
inline constexpr const char* directory_name = "(directory)";  // of a pool, among the keyspaces

struct Fact {
  std::string name{};
  std::string value{};
};
BOOST_DESCRIBE_STRUCT(Fact, (), (name, value))

struct Link {
  NodeId to{};
  bool up = false;
  Duration round_trip{};     // the shortest of the latest; 0: not measured
  std::uint32_t losses = 0;  // lately
  std::uint64_t pings = 0;   // that were answered
};
BOOST_DESCRIBE_STRUCT(Link, (), (to, up, round_trip, losses, pings))
inline constexpr Duration lately = 10min;

struct Seat {
  NodeId node{};
  NodeId member{};  // as the protocol calls it
  bool votes = true;
};
BOOST_DESCRIBE_STRUCT(Seat, (), (node, member, votes))

struct Hot {
  Bytes key{};
  double writes = 0;  // a second
};
BOOST_DESCRIBE_STRUCT(Hot, (), (key, writes))

struct Shard {
  std::string keyspace{};  // that holds it
  Bytes from{};            // its first key
};
BOOST_DESCRIBE_STRUCT(Shard, (), (keyspace, from))

// A keyspace, as one of its nodes sees it.
struct Replica {
  std::string keyspace{};
  std::string model{};
  std::string protocol{};
  std::string url{};  // of its clients at this node
  std::vector<Seat> seats{};
  std::uint32_t quorum = 0;  // so many voters must be up; 0: any
  bool has_leaders = true;
  NodeId leader{};  // a node
  std::uint64_t generation = 0;
  std::uint64_t epoch = 0;
  std::uint64_t committed = 0;
  std::uint64_t applied = 0;
  bool asleep = false;
  bool rejoining = false;
  bool byzantine = false;
  Duration election_timeout{};
  std::uint32_t elections = 0;  // lately
  double writes = 0;            // a second, by the clients of this node
  double reads = 0;
  std::uint64_t bytes = 0;  // as the quota counts them
  std::uint64_t quota = 0;  // 0: none
  std::vector<std::string> alarms{};
  std::vector<Fact> facts{};  // counts; never a key, a value or a secret
  std::vector<Hot> hot_keys{};
  std::vector<Hot> hot_ranges{};
  std::vector<Shard> shards{};
  std::string trouble{};                          // why this node serves no client of it; empty: it does
  std::optional<std::uint64_t> applied_before{};  // 10 to 20 s ago; none: the node has not run so long
  bool has_login = false;                         // clients must log in, or show a certificate
  bool has_tls = false;
};
BOOST_DESCRIBE_STRUCT(Replica, (),
                      (keyspace, model, protocol, url, seats, quorum, has_leaders, leader, generation, epoch,
                       committed, applied, asleep, rejoining, byzantine, election_timeout, elections, writes,
                       reads, bytes, quota, alarms, facts, hot_keys, hot_ranges, shards, trouble,
                       applied_before, has_login, has_tls))

// A port where anybody who can connect is served.
BOOST_DEFINE_ENUM_CLASS(PortUse, clients, metrics, peers)
struct OpenPort {
  std::string keyspace{};  // empty for the port of peers
  PortUse use = PortUse::clients;
  std::string url{};
};
BOOST_DESCRIBE_STRUCT(OpenPort, (), (keyspace, use, url))

// A client port that has failed its latest trial (observatory/port_trials.h).
struct PortProblem {
  std::string keyspace{};
  std::string url{};
  std::string problem{};
  bool relayed = false;  // the node hands its clients on to another
};
BOOST_DESCRIBE_STRUCT(PortProblem, (), (keyspace, url, problem, relayed))

struct Certificate {
  std::string keyspace{};  // to whose clients it is shown; empty: to other nodes
  WallTime from{};
  WallTime until{};
};
BOOST_DESCRIBE_STRUCT(Certificate, (), (keyspace, from, until))

struct Timing {
  std::uint64_t count = 0;
  Duration sum{};
  Duration most{};

  void add(const Timing& other) {
    count += other.count;
    sum += other.sum;
    if (other.most > most) most = other.most;
  }
  [[nodiscard]] Duration mean() const {
    const auto all = static_cast<Duration::rep>(count);
    return all <= 0 ? Duration() : sum / all;
  }
};
BOOST_DESCRIBE_STRUCT(Timing, (), (count, sum, most))

// What a node did in one slot of time.
struct Point {
  std::int64_t slot = 0;
  Duration covered{};
  std::uint64_t writes = 0;
  std::uint64_t reads = 0;
  Timing writing{};  // of a sample
  Timing reading{};
  Timing flushing{};
};
BOOST_DESCRIBE_STRUCT(Point, (), (slot, covered, writes, reads, writing, reading, flushing))

BOOST_DEFINE_ENUM_CLASS(Span, minutes, hour)
BOOST_DEFINE_ENUM_CLASS(Level, fine, note, warning, critical)

struct Event {
  WallTime at{};
  Level level = Level::note;
  std::string kind{};      // election, link, change, alarm or start
  std::string keyspace{};  // empty: it is about a node
  NodeId about{};
  std::string says{};
};
BOOST_DESCRIBE_STRUCT(Event, (), (at, level, kind, keyspace, about, says))

struct Report {
  std::string name{};
  std::string zone{};
  std::string version{};
  Duration uptime{};
  std::uint64_t bytes_on_disk = 0;
  std::uint64_t free_bytes = 0;
  bool low_on_space = false;
  Timing flushing{};  // of its log, in the last minute
  std::vector<Link> links{};
  std::vector<Replica> replicas{};
  std::vector<Certificate> certificates{};
  std::vector<Point> points{};
  std::vector<Event> events{};
  std::vector<OpenPort> open_ports{};
  bool peer_tls = false;
  bool tries_ports = false;  // releases before 0.4 do not, and they answer no trial
  std::vector<PortProblem> port_problems{};
  std::uint64_t ports_untried = 0;  // their trials have not ended yet
};
BOOST_DESCRIBE_STRUCT(Report, (),
                      (name, zone, version, uptime, bytes_on_disk, free_bytes, low_on_space, flushing, links,
                       replicas, certificates, points, events, open_ports, peer_tls, tries_ports,
                       port_problems, ports_untried))

}  // namespace quorate::dashboard
