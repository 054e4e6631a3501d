// What one node knows of itself: it looks once a second, and keeps an hour of rates and events in memory. It
// runs on the home lane.
#pragma once

#include <deque>
#include <functional>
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

  using Trouble = std::function<std::string()>;  // why the keyspace serves no client here; empty: it does

  // These three are for any lane. The arguments of show() outlive hide().
  void show(const Keyspace& config, dashboard::Subject& subject, Trouble trouble);
  void hide(const Keyspace& config, const dashboard::Subject& subject);
  [[nodiscard]] dashboard::Replica describe(const Keyspace& config, runtime::Keyspace* log) const;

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
    Trouble trouble;
  };
  struct Progress {  // what a replica had applied at two moments, ten seconds apart
    std::optional<std::uint64_t> older{};
    std::uint64_t newer = 0;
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
  void add_open_ports(dashboard::Report& report) const;
  [[nodiscard]] std::string name_of(NodeId node) const;
  [[nodiscard]] const std::vector<dashboard::Certificate>& certificates();

  void look();
  void look_at(runtime::Keyspace& keyspace, dashboard::Point& point);
  void compare(const dashboard::Replica& before, const dashboard::Replica& now);
  void look_at_progress();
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
  std::map<std::string, Progress> progress_;
  Instant progress_noted_at_ = Instant::min();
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
