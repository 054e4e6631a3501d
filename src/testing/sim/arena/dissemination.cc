// Dissemination: nodes publish, overwrite and erase keys. Judged: no node goes back to an older value, and in
// the end all who live hold the newest of each key; nothing that was erased comes back. Told: how long it
// took, how often each news was sent, and what was left out when rumours had died (the tables of Demers et
// al.).
#include "core/dissemination.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "sim/arena/arena.h"
#include "sim/arena/run.h"

namespace quorate::sim::arena {
namespace {

namespace ds = dissemination;

class NewsPlay final : public Play<ds::Protocol> {
 public:
  explicit NewsPlay(const Standalone& protocol) : make_(&std::get<ds::Factory>(protocol.make)) {}

  std::unique_ptr<ds::Protocol> make(Arena<ds::Protocol>& arena, std::uint32_t node,
                                     Recovered recovered) override {
    if (members_.empty()) {
      for (std::uint32_t i = 0; i < arena.size(); ++i) members_.emplace_back(i + 1);
      held_.resize(arena.size());
    }
    return (*make_)({.self = NodeId(node + 1),
                     .members = members_,
                     .round_trip = arena.setup().round_trip,
                     .options = arena.setup().options},
                    std::move(recovered));
  }

  void begin(Arena<ds::Protocol>& arena) override {
    due_ = arena.size() > 100 ? 1 : arena.rng().between(1, 12);
    for (std::uint64_t i = 1; i <= due_; ++i)
      arena.call(arena.rng().between(Duration(0), arena.setup().troubled * 3 / 4), i);
  }

  void called(Arena<ds::Protocol>& arena, std::uint64_t number) override {
    --due_;
    const auto at = static_cast<std::uint32_t>(arena.rng().below(arena.size()));
    if (!arena.up(at)) return;
    first_ = std::min(first_, arena.now());
    arena.ask(at, ds::Publish{Bytes::copy("k" + std::to_string(arena.rng().below(4))),
                              Bytes::copy("v" + std::to_string(number)), arena.rng().chance(0.2)});
  }

  // What a node was told is durable there. What nobody but one that is gone for good had heard of is lost.
  void died(Arena<ds::Protocol>& arena, std::uint32_t node) override {
    if (!arena.gone(node)) return;
    held_[node].clear();
    for (auto& [key, newest] : newest_) {
      newest = {};
      for (const auto& held : held_) {
        const auto at = held.find(key);
        if (at != held.end()) newest.stamp = std::max(newest.stamp, at->second);
      }
    }
    std::erase_if(newest_, [](const auto& each) { return each.second.stamp.node.none(); });
  }

  void happened(Arena<ds::Protocol>& arena, std::uint32_t node, const ds::Event& event) override {
    const auto* news = std::get_if<ds::Delivered>(&event);
    if (news == nullptr) return;
    const std::string key = news->key.str();
    const auto [held, fresh] = held_[node].emplace(key, news->stamp);
    if (!fresh && held->second > news->stamp)
      return arena.fail("order", fmt::format("node {} goes back to an older value of {}", node + 1, key));
    held->second = news->stamp;
    if (news->erased) erased_.emplace(key, news->stamp);
    const auto [newest, unknown] = newest_.emplace(key, News{news->stamp, news->value.str()});
    if (!unknown && newest->second.stamp == news->stamp && !newest->second.value.empty() &&
        newest->second.value != news->value.str())
      return arena.fail("one value", fmt::format("two values of {} have one stamp", key));
    if (newest->second.stamp < news->stamp) newest->second = {news->stamp, news->value.str()};
    arena.outcome().figures["last_ms"] = static_cast<double>((arena.now() - first_).count()) / 1e6;
  }

  bool done(const Arena<ds::Protocol>& arena) const override {
    if (due_ != 0) return false;
    // Who was behind when this was asked last mostly still is.
    if (behind_ < held_.size() && !arena.gone(behind_) && lacks(behind_)) return false;
    for (behind_ = 0; behind_ < held_.size(); ++behind_) {
      if (!arena.gone(behind_) && lacks(behind_)) return false;
    }
    return true;
  }

  void judge(Arena<ds::Protocol>& arena) override {
    arena.outcome().figures["messages_per_node"] =
        static_cast<double>(arena.outcome().messages) / static_cast<double>(arena.size());
  }

 private:
  struct News {
    ds::Stamp stamp;
    std::string value;
  };
  // Who never had what was erased lacks nothing: its certificate sleeps by then, and is told to no more
  // nodes.
  [[nodiscard]] bool lacks(std::uint32_t node) const {
    return std::ranges::any_of(newest_, [&](const auto& each) {
      const auto held = held_[node].find(each.first);
      if (held == held_[node].end()) return !erased_.contains({each.first, each.second.stamp});
      return held->second != each.second.stamp;
    });
  }

  const ds::Factory* make_;
  std::vector<NodeId> members_;
  std::vector<std::map<std::string, ds::Stamp>> held_;  // by each node
  std::map<std::string, News> newest_;                  // that anybody delivered
  std::set<std::pair<std::string, ds::Stamp>> erased_;  // what was told of as erased
  std::uint64_t due_ = 0;                               // news that were not published yet
  Moment first_ = Moment::max();
  mutable std::uint32_t behind_ = 0;
};

}  // namespace

Outcome run_dissemination(const Standalone& protocol, const Setup& setup, Trace* trace) {
  Setup own = setup;
  if (own.troubled == Duration(0)) own.troubled = setup.round_trip * 100;
  own.most_events = 100'000'000;
  NewsPlay play(protocol);
  return Arena<ds::Protocol>(own, play, trace).run();
}

}  // namespace quorate::sim::arena
