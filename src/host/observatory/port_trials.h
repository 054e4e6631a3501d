// Tries the client ports of this node as a client would, for the dashboard and `quorate doctor`. A trial
// connects to a port and asks which keyspace answers there, and whether that keyspace can read. So it notices
// a port that is closed, that another program has taken, or whose clients are relayed to nobody.
// It runs on the home lane, and only while somebody looks.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "config/config.h"
#include "dashboard/report.h"
#include "runtime/node.h"

namespace quorate::cluster {
class Pool;
}

namespace quorate::server {

class Logbook;

// What a trial asks for, and the body of the answer. Every client port serves it without a login.
inline constexpr std::string_view trial_path = "/quorate/trial";
[[nodiscard]] std::string trial_answer(const std::string& keyspace, const std::string& problem);

class PortTrials {
 public:
  PortTrials(runtime::Node& node, const cluster::Pool* pool, const Config& config, const Logbook& logbook);

  // Begins the trials that are due. Calls `done` when they have ended, or after a second.
  void run(std::function<void()> done);
  void add_to(dashboard::Report& report) const;

 private:
  struct Port {
    Instant tried = Instant::min();
    bool pending = false;
    dashboard::PortProblem problem{};  // without a text if the last trial passed
  };

  void follow_keyspaces();
  void begin(const std::string& name);
  void end(const std::string& name, dashboard::PortProblem problem);
  [[nodiscard]] std::expected<Keyspace, std::string> settings_of(const std::string& name) const;

  runtime::Node& node_;
  const cluster::Pool* pool_;
  const Config& config_;
  const Logbook& logbook_;
  std::map<std::string, Port> ports_;  // by keyspace
  std::size_t pending_ = 0;
  std::vector<std::function<void()>> waiting_;
  boost::asio::steady_timer timer_;
  std::shared_ptr<tls::Context> tls_;  // once a port needs it
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace quorate::server
