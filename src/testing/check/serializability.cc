#include "check/serializability.h"

#include <algorithm>
#include <map>
#include <utility>

namespace quorate::check {
namespace {

// Nodes are the transactions, and behind them the moments at which one returned. A chain of those stands for
// the order of real time, which would else have an edge for each pair.
class Dependencies {
 public:
  explicit Dependencies(std::span<const Transaction> history)
      : history_(history), happened_(history.size()), edges_(history.size()) {}

  std::optional<std::string> violation() {
    for (const auto step :
         {&Dependencies::find_writers, &Dependencies::find_what_happened, &Dependencies::order_versions}) {
      if (auto anomaly = (this->*step)()) return anomaly;
    }
    order_by_time();
    return cycle();
  }

 private:
  using Version = std::pair<Transaction::Key, Transaction::Value>;
  using Anomaly = std::optional<std::string>;
  struct Edge {
    std::size_t to;
    const char* why;
  };

  static std::string name(std::size_t transaction) { return "T" + std::to_string(transaction); }

  [[nodiscard]] std::vector<Version> observed_by(std::size_t index) const {
    std::vector<Version> seen;
    for (const auto& read : history_[index].reads) seen.emplace_back(read.key, read.value);
    for (const auto& write : history_[index].writes) {
      if (write.replaced) seen.emplace_back(write.key, *write.replaced);
    }
    return seen;
  }

  Anomaly find_writers() {
    for (std::size_t i = 0; i < history_.size(); ++i) {
      for (const auto& write : history_[i].writes) {
        if (write.value == 0 || !writers_.try_emplace({write.key, write.value}, i).second)
          return "the history is of no use: " + name(i) + " writes a value that is not its own";
      }
    }
    return std::nullopt;
  }

  // One whose end is unknown has happened if one that has happened saw its value.
  Anomaly find_what_happened() {
    std::vector<std::size_t> due;
    for (std::size_t i = 0; i < history_.size(); ++i) {
      happened_[i] = history_[i].end == Transaction::End::committed;
      if (happened_[i]) due.push_back(i);
    }
    while (!due.empty()) {
      const std::size_t reader = due.back();
      due.pop_back();
      for (const Version& version : observed_by(reader)) {
        if (version.second == 0) continue;
        const auto writer = writers_.find(version);
        if (writer == writers_.end()) return name(reader) + " saw a value that nobody wrote";
        if (history_[writer->second].end == Transaction::End::aborted)
          return "aborted read (G1a): " + name(reader) + " saw a value of " + name(writer->second);
        edges_[writer->second].push_back({reader, "was read by"});
        if (!happened_[writer->second]) due.push_back(writer->second);
        happened_[writer->second] = true;
      }
    }
    return std::nullopt;
  }

  Anomaly order_versions() {
    std::map<Version, std::size_t> replacers;
    for (std::size_t i = 0; i < history_.size(); ++i) {
      for (const auto& write : history_[i].writes) {
        if (!happened_[i] || !write.replaced) continue;
        const auto [other, first] = replacers.try_emplace({write.key, *write.replaced}, i);
        if (!first)
          return "lost update: " + name(other->second) + " and " + name(i) + " replaced the same value";
      }
    }
    for (std::size_t i = 0; i < history_.size(); ++i) {
      for (const auto& read : history_[i].reads) {
        const auto replacer = replacers.find({read.key, read.value});
        if (happened_[i] && replacer != replacers.end() && replacer->second != i)
          edges_[i].push_back({replacer->second, "missed the write of"});
      }
    }
    return std::nullopt;
  }

  void order_by_time() {
    std::vector<std::pair<std::int64_t, std::size_t>> returns;
    for (std::size_t i = 0; i < history_.size(); ++i) {
      if (history_[i].end == Transaction::End::committed) returns.emplace_back(history_[i].returned, i);
    }
    std::ranges::sort(returns);
    const std::size_t first = edges_.size();
    edges_.resize(first + returns.size());
    for (std::size_t i = 0; i < returns.size(); ++i) {
      edges_[returns[i].second].push_back({first + i, "returned before the call of"});
      if (i != 0) edges_[first + i - 1].push_back({first + i, ""});
    }
    for (std::size_t i = 0; i < history_.size(); ++i) {
      const auto later = std::ranges::lower_bound(returns, std::pair(history_[i].called, std::size_t{0}));
      const auto before = static_cast<std::size_t>(later - returns.begin());
      if (happened_[i] && before != 0) edges_[first + before - 1].push_back({i, ""});
    }
  }

  // Depth first, without recursion: a history may be one long chain.
  [[nodiscard]] Anomaly cycle() const {
    enum class Mark : std::uint8_t { fresh, on_path, done };
    std::vector<Mark> marks(edges_.size(), Mark::fresh);
    std::vector<std::pair<std::size_t, std::size_t>> path;  // a node, and how many of its edges were followed
    for (std::size_t start = 0; start < edges_.size(); ++start) {
      if (marks[start] == Mark::fresh) path.emplace_back(start, 0);
      while (!path.empty()) {
        auto& [node, followed] = path.back();
        marks[node] = Mark::on_path;
        if (followed == edges_[node].size()) {
          marks[node] = Mark::done;
          path.pop_back();
          continue;
        }
        const std::size_t next = edges_[node][followed++].to;
        if (marks[next] == Mark::on_path) return in_words(path, next);
        if (marks[next] == Mark::fresh) path.emplace_back(next, 0);
      }
    }
    return std::nullopt;
  }

  [[nodiscard]] std::string in_words(const std::vector<std::pair<std::size_t, std::size_t>>& path,
                                     std::size_t from) const {
    std::string words = "a cycle:";
    std::string first;
    for (auto at = std::ranges::find(path, from, &std::pair<std::size_t, std::size_t>::first);
         at != path.end(); ++at) {
      if (at->first >= history_.size()) continue;
      if (first.empty()) first = name(at->first);
      words += " " + name(at->first) + " " + edges_[at->first][at->second - 1].why;
    }
    return words + " " + first;
  }

  std::span<const Transaction> history_;
  std::vector<bool> happened_;
  std::vector<std::vector<Edge>> edges_;
  std::map<Version, std::size_t> writers_;
};

}  // namespace

std::optional<std::string> strict_serializability_violation(std::span<const Transaction> history) {
  return Dependencies(history).violation();
}

}  // namespace quorate::check
