// What is measured, under ZooKeeper's names: for `mntr`, /commands/monitor and Prometheus.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "zookeeper/api/counts.h"

namespace quorate::api::zookeeper {

class Port;

// Tools parse a whole number as one, and fail on "3.0".
using Value = std::variant<std::int64_t, double, std::string>;
[[nodiscard]] std::string shown(const Value& value);  // "3", "3.0", "0.3333"

struct Named {
  std::string name;
  Value value;
};
// avg_NAME, min_NAME and so on.
void add_summary(std::vector<Named>& all, std::string_view name, const Summary& summary);
// `askers`: connections that came for a word. ZooKeeper counts them.
[[nodiscard]] std::vector<Named> numbers(const Port& port, std::size_t askers = 0);

// The same in Prometheus' text form, with what the node itself has to tell behind it.
[[nodiscard]] std::string metrics_page(const Port& port);

struct Buffers {  // bytes; -1 before the first
  std::int64_t last = -1;
  std::int64_t least = -1;
  std::int64_t most = -1;
};
[[nodiscard]] Buffers answer_sizes(const Port& port);
[[nodiscard]] Buffers proposal_sizes(const Port& port);

// The server's settings, as `conf` has them.
[[nodiscard]] std::vector<Named> configuration(const Port& port);
// Of the process: `envi`.
[[nodiscard]] std::vector<Named> environment();

}  // namespace quorate::api::zookeeper
