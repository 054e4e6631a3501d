#include "lab/compare/table.h"

#include <fmt/format.h>

#include "core/codec.h"

namespace quorate::lab {
namespace {

constexpr std::array<const char*, troubles.size()> wait_names{"leader_dies", "link_breaks", "one_slow",
                                                              "one_lies"};

std::string told(const Wait& wait) {
  if (wait.end == Wait::End::apart) return "apart";
  return wait.end == Wait::End::never ? "never" : fmt::format("{:.0f}", wait.ms);
}

std::string json_of(const Row& row) {
  std::string waits;
  for (std::size_t i = 0; i < troubles.size(); ++i) {
    const Wait& wait = row.waits[i];
    const std::string value =
        wait.end == Wait::End::decided ? fmt::format("{:.3f}", wait.ms) : "\"" + told(wait) + "\"";
    waits += fmt::format("{}\"{}\":{}", i == 0 ? "" : ",", wait_names[i], value);
  }
  return fmt::format(
      R"({{"protocol":{},"nodes":{},"delays":{:.2f},"messages":{:.2f},"bytes":{:.0f},"writes":{:.2f},"latency_ms":{:.3f},"decisions_per_core_second":{},"waits_ms":{{{}}}}})",
      codec::detail::quote(row.protocol.name), row.nodes, row.delays, row.messages, row.bytes, row.writes,
      row.latency_ms, row.per_core ? fmt::format("{:.0f}", *row.per_core) : "null", waits);
}

}  // namespace

std::string text_of(const std::vector<Row>& rows) {
  std::string out =
      fmt::format("{:23}{:-^37}{:10}{:-^29}\n", "", " a decision costs ", "", " longest wait, ms ");
  out +=
      fmt::format("{:60}{:>9} {:>6} {:>7} {:>6} {:>7}\n", "", "rate per", "leader", "link", "slow", "leader");
  out +=
      "protocol         nodes delays messages  bytes writes      ms     core   dies  breaks   node    lies\n";
  for (const Row& row : rows) {
    out +=
        fmt::format("{:17}{:>5} {:>6.1f} {:>8.1f} {:>6.0f} {:>6.1f} {:>7.1f} {:>8} {:>6} {:>7} {:>6} {:>7}\n",
                    row.protocol.name, row.nodes, row.delays, row.messages, row.bytes, row.writes,
                    row.latency_ms, row.per_core ? fmt::format("{:.0f}", *row.per_core) : "-",
                    told(row.waits[0]), told(row.waits[1]), told(row.waits[2]), told(row.waits[3]));
  }
  return out +
         "\nrate per core: decisions a second when one core runs all nodes; it varies between runs.\n"
         "longest wait: of a client after the fault; this is the time to recover.\n"
         "never: no decision within 1500 round trips. apart: honest nodes decided differently.\n";
}

std::string json_of(const std::vector<Row>& rows) {
  std::string out;
  for (const Row& row : rows) out += (out.empty() ? "" : ",\n ") + json_of(row);
  return "[" + out + "]\n";
}

}  // namespace quorate::lab
