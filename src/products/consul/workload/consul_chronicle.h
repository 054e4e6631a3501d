// What Consul's model must show at each index. The log is executed once more, by a model that meets no fault,
// and that one is judged by naive books of its own and by the simulator's clock:
//
//   catalog   it holds the instances that were registered and not deregistered
//   index     that of a topic is at least 1, never falls, and rises when the topic changes
//   node      its serfHealth is its last verdict, until the TTL of its last Join is over
//   session   it lasts twice its TTL from its last renewal, and no longer in log time
//   lock      it has one holder, which lives; nobody gets it during its lock delay
//   rights    a command is denied if, and only if, the rules of its token do not allow it
//   refusal   a command about a key is done if its condition holds; what is not done changes nothing
//   directory it has the queries, policies and tokens that were set, and not those that were removed
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "consul/model/consul_model.h"
#include "sim/kernel/clock.h"

namespace quorate::sim {

class ConsulChronicle {
 public:
  static constexpr std::size_t most_graves = 4;  // so that they are cleared often
  using Fail = std::function<void(const char* property, std::string what)>;

  struct Shown {  // of one topic
    std::uint64_t index = 0;
    std::string content;
    friend bool operator==(const Shown&, const Shown&) = default;
  };
  [[nodiscard]] static std::span<const models::consul::Topic> topics();
  [[nodiscard]] static Shown shown(const models::consul::ConsulModel& model,
                                   const models::consul::Topic& topic);

  // The one right that an operation takes. None where that is not so simple.
  [[nodiscard]] static std::optional<models::consul::Rule> right_for(
      const models::consul::Operation& operation);

  explicit ConsulChronicle(Fail fail);
  [[nodiscard]] const models::consul::ConsulModel& model() const { return model_; }
  // `agreed`: as models::Place::agreed_time.
  void committed(const Bytes& command, Moment now, std::optional<Duration> agreed, std::int64_t drift_ppm);

  [[nodiscard]] bool had_result(const Bytes& command, const Bytes& result) const;
  // What the topic with this number showed when the state had that index. Null: it never had.
  [[nodiscard]] const Shown* shown_at(std::uint64_t index, std::size_t topic) const;

 private:
  struct Lease {
    models::consul::Session session;
    Moment heard{};
    std::uint64_t begins_with = 0;  // a tick
    Duration begun{};               // in log time
  };
  struct Agent {
    bool alive = true;
    Duration ttl{};  // 0: none runs
    Moment heard{};
    std::uint64_t begins_with = 0;  // as of a lease
    Duration begun{};
  };
  struct Delay {
    Moment since{};
    Duration length{};
  };
  [[nodiscard]] std::optional<bool> allowed(const models::consul::Command& command) const;
  [[nodiscard]] std::optional<bool> holds(const models::consul::Operation& operation) const;
  void record();
  void book_catalog(const models::consul::CatalogOp& op);
  void book_removal(const std::string& node, const std::string& service);  // no service: the node
  void judge_directory(const models::consul::Operation& operation);
  void book(const models::consul::Operation& operation, const models::consul::Result& result);
  void book_key(const models::consul::KeyOp& op, bool done);
  void judge_nodes();
  void judge_sessions(const models::consul::Operation& operation);
  void judge_state();
  [[nodiscard]] bool has_passed(Duration length, Moment since) const;

  Fail fail_;
  std::unique_ptr<storage::Engine> engine_;
  models::consul::ConsulModel model_{most_graves};
  std::set<std::pair<Bytes, Bytes>> results_;          // command, result
  std::vector<std::map<std::uint64_t, Shown>> shown_;  // of each topic, from which index on
  Moment now_{};
  std::int64_t drift_ppm_ = 0;

  struct {
    Duration log_time{};
    std::uint64_t ticks = 0;
    models::ClockReading last_tick;
  } time_;
  std::set<std::pair<std::string, std::string>> instances_;  // node, id
  std::map<std::string, Agent> agents_;
  std::map<std::string, Lease> leases_;
  std::map<std::string, std::string> holders_;  // by key
  std::map<std::string, Delay> delays_;
};

}  // namespace quorate::sim
