// A run of real protocol code that is directed step by step: what its nodes are, what they are asked and
// when, how long each message and each sync takes. It is over when the experiment says so.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/arena/arena.h"

namespace quorate::lab {

using sim::Moment;
using sim::arena::Outcome;
using sim::arena::Setup;

inline Duration from_ms(double ms) { return Duration(static_cast<std::int64_t>(ms * 1e6)); }
inline double in_units(Duration time, Duration unit) {
  return static_cast<double>(time.count()) / static_cast<double>(unit.count());
}
inline double to_ms(Duration time) { return static_cast<double>(time.count()) / 1e6; }

// A setup in which nothing happens by itself: each message takes `latency`, and each sync `sync`.
inline Setup quiet(std::uint64_t seed, std::uint32_t nodes, Duration latency, Duration sync = {}) {
  Setup setup;
  setup.seed = seed;
  setup.nodes = nodes;
  setup.round_trip = Duration(8);  // the arena's own, which only decides how long it looks on after the end
  setup.patience = Duration(24h);
  setup.most_events = UINT64_MAX;
  setup.link = [latency](std::uint32_t, std::uint32_t, const Bytes&) { return latency; };
  setup.disk = [sync](std::uint32_t) { return sync; };
  return setup;
}

inline std::vector<NodeId> members_of(std::uint32_t nodes) {
  std::vector<NodeId> out;
  for (std::uint32_t i = 1; i <= nodes; ++i) out.emplace_back(i);
  return out;
}

template <class D>
class Experiment final : private sim::arena::Play<D> {
 public:
  using Arena = sim::arena::Arena<D>;
  using Make = std::function<std::unique_ptr<D>(std::uint32_t node, Recovered recovered)>;
  using Heard = std::function<void(std::uint32_t node, const typename D::Event& event)>;
  using Sent = std::function<void(std::uint32_t from, const Send<Bytes>& send)>;

  Experiment(Setup setup, Make make) : make_(std::move(make)), arena_(std::move(setup), *this) {}

  void on_event(Heard heard) { heard_ = std::move(heard); }
  void on_send(Sent sent) { sent_ = std::move(sent); }
  Outcome run(std::function<void()> begin) {
    begin_ = std::move(begin);
    return arena_.run();
  }
  void end() { over_ = true; }

  void later(Duration in, std::function<void()> act) {
    acts_.push_back(std::move(act));
    arena_.call(arena_.now() + in, acts_.size() - 1);
  }
  void ask(std::uint32_t node, typename D::Request request) {
    if (arena_.up(node)) arena_.ask(node, std::move(request));
  }
  void stop(std::uint32_t node) { arena_.stop(node); }
  [[nodiscard]] bool up(std::uint32_t node) const { return arena_.up(node); }
  [[nodiscard]] Moment now() const { return arena_.now(); }
  [[nodiscard]] Rng& rng() { return arena_.rng(); }
  [[nodiscard]] const Outcome& so_far() { return arena_.outcome(); }
  // What the clock of `node` showed when the run began.
  [[nodiscard]] Instant genesis(std::uint32_t node) { return arena_.clock(node) - arena_.now(); }
  [[nodiscard]] std::string describe(std::uint32_t node) { return arena_.protocol(node)->describe(); }
  // The name of a message that `node` sends.
  [[nodiscard]] std::string kind(std::uint32_t node, const Bytes& message) {
    constexpr std::size_t begin = std::string_view(R"({"type":")").size();
    const std::string json = arena_.protocol(node)->explain(message);
    return json.substr(begin, json.find('"', begin) - begin);
  }

 private:
  std::unique_ptr<D> make(Arena& /*arena*/, std::uint32_t node, Recovered recovered) override {
    return make_(node, std::move(recovered));
  }
  void begin(Arena& /*arena*/) override { begin_(); }
  void called(Arena& /*arena*/, std::uint64_t number) override { std::exchange(acts_[number], nullptr)(); }
  void happened(Arena& /*arena*/, std::uint32_t node, const typename D::Event& event) override {
    if (heard_) heard_(node, event);
  }
  bool carries(Arena& /*arena*/, std::uint32_t from, const Send<Bytes>& send) override {
    if (sent_) sent_(from, send);
    return true;
  }
  [[nodiscard]] bool done(const Arena& /*arena*/) const override { return over_; }

  Make make_;
  Heard heard_;
  Sent sent_;
  std::function<void()> begin_;
  std::vector<std::function<void()>> acts_;
  bool over_ = false;
  Arena arena_;
};

}  // namespace quorate::lab
