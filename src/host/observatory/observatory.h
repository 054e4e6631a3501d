// Asks all nodes for their reports, or the members of a keyspace for a recording, and answers them in turn.
// It uses the links alone, on a channel that older releases drop. Nothing is sent while nobody looks.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>

#include "dashboard/tape.h"
#include "observatory/logbook.h"
#include "observatory/port_trials.h"
#include "observatory/wiretap.h"

namespace quorate::server {

class Workshop;

class Observatory {
 public:
  using Surveyed = std::move_only_function<void(std::shared_ptr<const dashboard::Survey>)>;
  using Recorded = std::move_only_function<void(dashboard::Tapes)>;
  using Changed = runtime::Node::ProtocolChanged;

  Observatory(runtime::Node& node, const cluster::Pool* pool, const Config& config);
  ~Observatory();
  Observatory(const Observatory&) = delete;
  Observatory& operator=(const Observatory&) = delete;

  // For any lane. Each `done` runs on the caller's.
  [[nodiscard]] Logbook& logbook() { return logbook_; }
  void survey(dashboard::Span span, Surveyed done);
  void record(std::string keyspace, std::set<NodeId> nodes, Duration length, Recorded done);
  [[nodiscard]] bool is_dev() const { return workshop_ != nullptr; }
  void order(const dashboard::DevOrder& order);  // both only if so
  void change_protocol(std::string keyspace, std::string protocol, Changed done);

 private:
  struct Surveying {
    std::uint64_t id = 0;
    std::shared_ptr<dashboard::Survey> survey{};  // the latest, or the one under way
    Instant ended{};
    std::set<NodeId> awaited{};
    std::vector<Surveyed> waiting{};
  };
  struct Recording {
    dashboard::Tapes tapes{};
    std::set<NodeId> awaited{};
    Recorded done{};
  };

  void at_home(std::move_only_function<void()> call);
  void later(Duration time, std::move_only_function<void()> call);
  void receive(NodeId from, const Bytes& frame);
  void make_report(dashboard::Span span, std::function<void(dashboard::Report)> done);
  void begin(Surveying& surveying, dashboard::Span span);
  void end(Surveying& surveying);
  void tape(NodeId asker, std::uint64_t id, const std::string& keyspace, Duration length);
  void end_recording(std::uint64_t id);

  runtime::Node& node_;
  Logbook logbook_;
  PortTrials trials_;
  Wiretap wiretap_{node_, logbook_};
  std::unique_ptr<Workshop> workshop_;
  std::map<dashboard::Span, Surveying> surveys_;
  std::map<std::uint64_t, Recording> recordings_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace quorate::server
