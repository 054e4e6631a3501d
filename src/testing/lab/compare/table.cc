#include "lab/compare/table.h"

#include <algorithm>
#include <cmath>
#include <span>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/codec.h"
#include "lab/text.h"

namespace quorate::lab {
namespace {

using Cells = std::vector<std::string>;

// The first column is to the left, and the others are to the right. Nothing for a head without rows.
std::string table(std::string_view title, const std::vector<Cells>& lines, std::string_view notes) {
  if (lines.size() < 2) return "";
  std::vector<std::size_t> widths(lines.front().size());
  for (const Cells& line : lines) {
    for (std::size_t i = 0; i < line.size(); ++i) widths[i] = std::max(widths[i], line[i].size());
  }
  std::string out = fmt::format("{}\n", title);
  for (const Cells& line : lines) {
    out += fmt::format("{:{}}", line[0], widths[0]);
    for (std::size_t i = 1; i < line.size(); ++i) out += fmt::format("  {:>{}}", line[i], widths[i]);
    out += "\n";
  }
  return out.append(notes).append("\n");
}

std::string figure(double value, int decimals = 1) { return fmt::format("{:.{}f}", value, decimals); }

std::string told(const Sample& ms) {
  const int decimals = ms.quantile(.5) < 10 ? 1 : 0;
  const std::string median = figure(ms.quantile(.5), decimals);
  const std::string low = figure(ms.quantile(.1), decimals);
  const std::string high = figure(ms.quantile(.9), decimals);
  return low == high ? median : fmt::format("{} ({}-{})", median, low, high);
}

std::string told(const Waits& waits) {
  if (waits.runs == 0) return "-";
  if (waits.end == Wait::End::decided) return told(waits.ms);
  const char* end = waits.end == Wait::End::apart ? "apart" : "never";
  return waits.ended_so == waits.runs ? end : fmt::format("{} in {}/{}", end, waits.ended_so, waits.runs);
}

Cells with_waits(const Row& row, std::span<const Waits> waits) {
  Cells cells{std::string(row.protocol.name)};
  for (const Waits& each : waits) cells.push_back(told(each));
  return cells;
}

std::string decisions_of(const std::vector<Row>& rows) {
  std::vector<Cells> costs{
      {"protocol", "nodes", "delays", "messages", "bytes", "writes", "ms", "rate per core"}};
  std::vector<Cells> waits{{"protocol", "leader dies", "link breaks", "slow node", "leader lies"}};
  std::string kinds;
  for (const Row& row : rows) {
    if (!row.decides()) continue;
    costs.push_back({std::string(row.protocol.name), std::to_string(row.nodes), figure(row.delays),
                     figure(row.messages), figure(row.bytes, 0), figure(row.writes),
                     figure(row.latency_ms.mean()), row.per_core ? figure(*row.per_core, 0) : "-"});
    waits.push_back(with_waits(row, row.waits));
    Cells parts;
    for (const auto& [kind, count] : row.kinds) {
      if (std::abs(count) >= .05) parts.push_back(fmt::format("{:g} {}", std::round(count * 10) / 10, kind));
    }
    if (!parts.empty())
      kinds += wrapped(fmt::format("  {:13}", row.protocol.name), fmt::to_string(fmt::join(parts, ", ")));
  }
  if (!kinds.empty())
    kinds = "\nThe messages of a log, beyond those at rest. Papers count only the phases.\n" + kinds;
  return table("What a decision costs", costs, kinds) +
         table("The longest wait of a client after a fault, ms", waits, "");
}

std::string gossip_of(const std::vector<Row>& rows) {
  std::vector<Cells> costs{{"protocol", "nodes", "messages", "bytes", "messages/s at rest"}};
  std::vector<Cells> waits{{"protocol", "half know", "all know", "with 20 % loss", "all know of a crash"}};
  for (const Row& row : rows) {
    if (!row.gossip) continue;
    const GossipCosts& of = *row.gossip;
    costs.push_back({std::string(row.protocol.name), std::to_string(row.nodes), figure(of.messages),
                     figure(of.bytes, 0), figure(of.at_rest)});
    waits.push_back(with_waits(row, std::array{of.half_know, of.all_know, of.with_loss, of.crash_known}));
  }
  return table("What one node sends until all know a piece of news", costs, "") +
         table("The time for news to spread, ms", waits, "");
}

std::string chains_of(const std::vector<Row>& rows) {
  std::vector<Cells> costs{{"protocol", "nodes", "ms", "messages", "bytes", "stale blocks"}};
  std::vector<Cells> waits{{"protocol", "no fault", "a node dies", "network splits", "a node lies"}};
  for (const Row& row : rows) {
    if (!row.chain) continue;
    const ChainCosts& of = *row.chain;
    costs.push_back({std::string(row.protocol.name), std::to_string(row.nodes), figure(of.block_ms),
                     figure(of.messages), figure(of.bytes, 0), figure(of.stale * 100) + " %"});
    waits.push_back(with_waits(row, of.until_final));
  }
  return table("What a block costs", costs, "") +
         table("The time until a payment is final everywhere, ms", waits, "");
}

using Named = std::vector<std::pair<const char*, const Waits*>>;

// Two objects: the longest of each wait, and its spread over the seeds.
std::string json_of(const Named& waits) {
  Cells longest;
  Cells spreads;
  for (const auto& [name, each] : waits) {
    if (each->runs == 0) continue;
    const Sample& ms = each->ms;
    const char* end = each->end == Wait::End::apart ? R"("apart")" : R"("never")";
    longest.push_back(
        fmt::format(R"("{}":{})", name, each->end == Wait::End::decided ? figure(ms.greatest(), 3) : end));
    const std::string times = ms.size() == 0
                                  ? ""
                                  : fmt::format(R"(,"p10":{:.3f},"median":{:.3f},"p90":{:.3f},"mean":{:.3f})",
                                                ms.quantile(.1), ms.quantile(.5), ms.quantile(.9), ms.mean());
    spreads.push_back(
        fmt::format(R"("{}":{{"runs":{},"decided":{}{}}})", name, each->runs, ms.size(), times));
  }
  return fmt::format(R"("waits_ms":{{{}}},"spread_ms":{{{}}})", fmt::join(longest, ","),
                     fmt::join(spreads, ","));
}

std::string figures_as_json(const Row& row) {
  // Every row has the fields of a decision, so that a program may read them without a test.
  constexpr const char* no_decision =
      R"("delays":null,"messages":null,"bytes":null,"writes":null,"latency_ms":null,"decisions_per_core_second":null)";
  if (const auto& of = row.gossip) {
    return fmt::format(
        R"({},"messages_per_node":{:.2f},"bytes_per_node":{:.0f},"messages_per_node_second_at_rest":{:.2f},{})",
        no_decision, of->messages, of->bytes, of->at_rest,
        json_of(Named{{"half_know", &of->half_know},
                      {"all_know", &of->all_know},
                      {"with_loss", &of->with_loss},
                      {"crash_known", &of->crash_known}}));
  }
  if (const auto& of = row.chain) {
    const auto& [calm, dies, splits, lies] = of->until_final;
    return fmt::format(
        R"({},"block_ms":{:.3f},"messages_per_block":{:.2f},"bytes_per_block":{:.0f},"stale_share":{:.4f},{})",
        no_decision, of->block_ms, of->messages, of->bytes, of->stale,
        json_of(Named{
            {"no_fault", &calm}, {"one_dies", &dies}, {"network_splits", &splits}, {"one_lies", &lies}}));
  }
  Cells kinds;
  for (const auto& [kind, count] : row.kinds)
    kinds.push_back(fmt::format("{}:{:.2f}", codec::detail::quote(kind), count));
  const auto& [dies, breaks, slow, lies] = row.waits;
  return fmt::format(
      R"("delays":{:.2f},"messages":{:.2f},"bytes":{:.0f},"writes":{:.2f},"latency_ms":{:.3f},"decisions_per_core_second":{},"messages_by_kind":{{{}}},{})",
      row.delays, row.messages, row.bytes, row.writes, row.latency_ms.mean(),
      row.per_core ? figure(*row.per_core, 0) : "null", fmt::join(kinds, ","),
      json_of(
          Named{{"leader_dies", &dies}, {"link_breaks", &breaks}, {"one_slow", &slow}, {"one_lies", &lies}}));
}

}  // namespace

std::string text_of(const std::vector<Row>& rows) {
  const bool rates = std::ranges::any_of(rows, [](const Row& row) { return row.per_core.has_value(); });
  return decisions_of(rows) + gossip_of(rows) + chains_of(rows) +
         "Times are the median of the seeds, with the range from 10 % to 90 % of them.\n"
         "never: not within 1500 round trips. apart: honest nodes decided differently.\n" +
         (rates ? "rate per core: decisions a second when one core runs all nodes; it varies.\n" : "");
}

std::string json_of(const std::vector<Row>& rows) {
  Cells out;
  for (const Row& row : rows) {
    out.push_back(fmt::format(R"({{"protocol":{},"family":{},"nodes":{},{}}})",
                              codec::detail::quote(row.protocol.name),
                              codec::detail::quote(row.protocol.family), row.nodes, figures_as_json(row)));
  }
  return fmt::format("[{}]\n", fmt::join(out, ",\n "));
}

}  // namespace quorate::lab
