// What a running member knows of the other servers and their files. It asks them only while something is
// open: its own file differs from the list, or it has no leader. A leader also asks when another server has
// asked, and while a member is not connected.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "server/service.h"
#include "zookeeper/service/zoo_agreement.h"

namespace quorate::server {

class ZooFiles {
 public:
  explicit ZooFiles(const Served& served);
  ZooFiles(const ZooFiles&) = delete;
  ZooFiles& operator=(const ZooFiles&) = delete;
  ~ZooFiles();

  void look(const ZooServers& listed);  // often; `listed` is /zookeeper/config

  // For the leader: the list that the files agree on, and the tickets of the servers that wait.
  [[nodiscard]] std::optional<ZooServers> agreed(const ZooServers& listed);
  [[nodiscard]] std::map<std::uint64_t, std::string> tickets() const;

 private:
  using Clock = std::chrono::steady_clock;
  struct Told {
    ZooReport report;
    Clock::time_point at;
  };
  struct Judged {
    std::vector<Member> members;
    std::string listed;
    std::optional<ZooServers> list;
  };

  [[nodiscard]] ZooReport own_report() const;
  [[nodiscard]] bool leads() const { return served_.keyspace.leader() == served_.keyspace.self(); }
  [[nodiscard]] std::vector<std::uint64_t> linked() const;  // the numbers of the other members
  [[nodiscard]] bool reports_are_current() const;
  [[nodiscard]] std::string answer(const std::string& question);
  void ask(const ZooReport& own);
  void heard(ZooReports reports);
  [[nodiscard]] std::string awaited(const ZooReport& own) const;

  Served served_;
  ZooServers listed_;
  std::pair<NodeId, Epoch> reign_;     // at the last look
  std::pair<NodeId, Epoch> asked_in_;  // when `reports_` were asked for
  ZooReports reports_;
  std::optional<Judged> judged_;        // by `reports_`
  std::map<std::uint64_t, Told> told_;  // by members that asked: a standalone one has no port to be asked at
  bool due_ = true;
  bool asking_ = false;
  Clock::time_point asked_at_;
  std::string awaited_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace quorate::server
