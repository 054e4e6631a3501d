// What one node knows of itself: it looks once a second, and keeps an hour of rates and events in memory. It
// runs on the home lane.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>

#include <boost/asio/steady_timer.hpp>

#include "config/config.h"
#include "dashboard/history.h"
#include "dashboard/subject.h"
#include "dashboard/survey.h"
#include "runtime/node.h"

namespace quorate::cluster {
class Pool;
}

namespace quorate::server {

class Meter;

class Logbook {
 public:
  Logbook(runtime::Node& node, const cluster::Pool* pool, const Config& config);

  // From any lane. Both outlive hide().
  void show(const Keyspace& config, dashboard::Subject& subject);
  void hide(const Keyspace& config, const dashboard::Subject& subject);

  [[nodiscard]] dashboard::Report report(dashboard::Span span);
  [[nodiscard]] std::map<NodeId, dashboard::Known> nodes() const;
  [[nodiscard]] std::vector<dashboard::Replica> placed() const;
  void learn_name(NodeId node, const std::string& name) { names_[node] = name.substr(0, 200); }

  [[nodiscard]] runtime::Keyspace* replica(const std::string& name) const;   // null: there is none here
  [[nodiscard]] dashboard::Subject* subject(const std::string& name) const;  // likewise
  [[nodiscard]] Meter& meter_of(runtime::Keyspace& replica) const;

 private:
  struct Shown {
    const Keyspace* config;
    dashboard::Subject* subject;
  };
  struct Watched {  // link
    bool up = false;
    std::uint64_t lost = 0;               // times in all
    std::vector<Instant> losses{};        // the latest
    std::vector<Duration> round_trips{};  // the latest
    std::uint64_t pings = 0;
  };

  [[nodiscard]] std::vector<runtime::Keyspace*> replicas() const;
  [[nodiscard]] dashboard::Replica describe(runtime::Keyspace& keyspace) const;
  void add_subject(dashboard::Replica& replica) const;
  [[nodiscard]] std::string name_of(NodeId node) const;
  [[nodiscard]] const std::vector<dashboard::Certificate>& certificates();

  void look();
  void look_at(runtime::Keyspace& keyspace, dashboard::Point& point);
  void compare(const dashboard::Replica& before, const dashboard::Replica& now);
  void look_at_links();
  void look_at_pool();
  void note(dashboard::Event event);

  runtime::Node& node_;
  const cluster::Pool* pool_;
  const Config& config_;
  boost::asio::steady_timer timer_;
  Instant started_;
  Instant looked_at_;
  std::map<std::string, Shown> shown_;
  dashboard::History history_;
  dashboard::Timing flushes_;  // since the start
  std::deque<dashboard::Event> events_;
  std::map<NodeId, Watched> links_;
  std::map<NodeId, std::string> names_;  // that nodes have told
  bool low_on_space_ = false;
  std::uint64_t atlas_version_ = 0;
  std::map<std::uint64_t, std::string> pooled_;  // keyspaces of that version, by serial
  std::map<NodeId, std::size_t> duties_;
  std::vector<dashboard::Certificate> certificates_;
  std::optional<Instant> certificates_read_;
};

}  // namespace quorate::server
