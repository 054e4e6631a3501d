// Brings commands to the directory, from any node. A call is repeated at one replica after another until it
// has an answer, and ends when this node's copy shows the outcome.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "cluster/pulse.h"
#include "cluster/site.h"

namespace quorate::cluster {

struct Refusal {
  bool final = true;  // else nobody has answered in time, and the change may yet happen
  std::string words;
};
using Done = std::move_only_function<void(std::expected<void, Refusal>)>;

class Calls {
 public:
  static constexpr Duration time_out = 8s;

  Calls(Site& site, const Pulse& pulse) : site_(&site), pulse_(&pulse) {}

  // `done` is called once, later, and never from within a keyspace.
  void call(Change change, Done done);        // takes effect at most once
  void call_again(Change change, Done done);  // of a change that may be repeated

  void on(NodeId from, const Call& call);
  void on(const Called& called);
  void finish();  // those whose outcome the copy shows
  void timer();
  void close();

 private:
  struct Open {
    Bytes command;
    Done done;
    Instant deadline;
    Instant sent_at{};
    std::uint64_t tries = 0;
    std::optional<Answer> answer{};
  };

  void begin(const Command& command, Done done);
  void send(std::uint64_t id, Open& open);

  Site* site_;
  const Pulse* pulse_;
  std::map<std::uint64_t, Open> open_;
  std::uint64_t last_id_ = 0;
  NodeId answered_;  // the node that answered last is asked first
};

}  // namespace quorate::cluster
