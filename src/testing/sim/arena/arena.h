// Where protocols run that stand by themselves: each machine's node hosts one, behind encoded bytes. Clocks,
// disks and links go wrong as the setup allows. What the nodes are asked, and what must come of it, is a
// Play's: one for each family of protocols.
//
// A run is a pure function of setup and play.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <boost/type_index.hpp>
#include <fmt/format.h>

#include "core/protocol.h"
#include "node/hosted.h"
#include "sim/arena/grounds.h"
#include "sim/kernel/draw.h"

namespace quorate::sim::arena {

template <class D>
class Arena;

// Nodes are told by their number from 0; the protocol knows them as NodeId(number + 1).
template <class D>
class Play {
 public:
  Play() = default;
  Play(const Play&) = delete;
  Play& operator=(const Play&) = delete;
  virtual ~Play() = default;

  // At the beginning and after each crash, with what was durable.
  [[nodiscard]] virtual std::unique_ptr<D> make(Arena<D>& arena, std::uint32_t node, Recovered recovered) = 0;
  virtual void begin(Arena<D>& arena) = 0;  // all nodes have started: ask, or have yourself called
  virtual void called(Arena<D>& /*arena*/, std::uint64_t /*number*/) {}
  virtual void happened(Arena<D>& arena, std::uint32_t node, const typename D::Event& event) = 0;
  virtual void died(Arena<D>& /*arena*/, std::uint32_t /*node*/) {}
  virtual void started(Arena<D>& /*arena*/, std::uint32_t /*node*/) {}  // again
  virtual void healed(Arena<D>& /*arena*/) {}                           // nothing goes wrong from now on
  // All that must happen has. Asked after each step behind the healing: it should cost little.
  [[nodiscard]] virtual bool done(const Arena<D>& arena) const = 0;
  virtual void judge(Arena<D>& /*arena*/) {}  // at the end
  // Sees each message that leaves a node. False: it is lost.
  virtual bool carries(Arena<D>& /*arena*/, std::uint32_t /*from*/, const Send<Bytes>& /*send*/) {
    return true;
  }
  // Whether `from` knows where to find `to`. `answers`: `to` has just written to it.
  [[nodiscard]] virtual bool reaches(std::uint32_t /*from*/, std::uint32_t /*to*/, bool /*answers*/) const {
    return true;
  }
};

template <class D>
class Arena final : public Grounds {
 public:
  using Request = typename D::Request;
  using Happening = typename D::Event;

  Arena(Setup setup, Play<D>& play, Trace* trace = nullptr)
      : Grounds(std::move(setup), trace), play_(&play) {}

  [[nodiscard]] D* protocol(std::uint32_t node) { return up(node) ? running_[node].protocol : nullptr; }
  void ask(std::uint32_t node, Request request) {
    if (!up(node)) return;
    running_[node].hosted->ask(std::move(request));
    machine(node).settle();
  }

 private:
  // Stands around a protocol: judges its invariants, and lets it die within a step.
  class Mortal final : public D {
   public:
    Mortal(Arena& arena, std::uint32_t node, std::unique_ptr<D> inner)
        : arena_(&arena), node_(node), inner_(std::move(inner)) {}
    void start(Env& env) override {
      inner_->start(env);
      stepped();
    }
    void step(Env& env, typename D::In&& input) override {
      if (arena_->dying(node_)) return;
      inner_->step(env, std::move(input));
      stepped();
    }
    [[nodiscard]] std::optional<std::string> check_invariants() const override {
      auto broken = inner_->check_invariants();
      if (broken) arena_->fail("invariant", fmt::format("node {}: {}", node_ + 1, *broken));
      return broken;
    }
    [[nodiscard]] std::string describe() const override { return inner_->describe(); }
    [[nodiscard]] std::string explain(const Bytes& message) const override {
      return inner_->explain(message);
    }

   private:
    void stepped() {
      auto& effects = this->effects_;
      inner_->take_into(effects);
      for (const std::size_t done = arena_->gets_done(node_, effects.size()); effects.size() > done;)
        effects.pop_back();
    }

    Arena* arena_;
    std::uint32_t node_;
    std::unique_ptr<D> inner_;
  };

  std::unique_ptr<node::Group> make(std::uint32_t node, node::Node& host, KeyspaceId group,
                                    Recovered recovered) override {
    auto made = play_->make(*this, node, std::move(recovered));
    if (made == nullptr) return nullptr;
    running_.resize(size());
    running_[node].protocol = made.get();
    auto hosted =
        std::make_unique<node::Hosted<D>>(host, group, std::make_unique<Mortal>(*this, node, std::move(made)),
                                          [this, node](const Happening& event) { tell(node, event); });
    running_[node].hosted = hosted.get();
    return hosted;
  }
  void begin() override { play_->begin(*this); }
  void called(std::uint64_t number) override { play_->called(*this, number); }
  void died(std::uint32_t node) override { play_->died(*this, node); }
  void started(std::uint32_t node) override { play_->started(*this, node); }
  void healed() override { play_->healed(*this); }
  [[nodiscard]] bool done() const override { return play_->done(*this); }
  void judge() override { play_->judge(*this); }
  bool carries(std::uint32_t from, const Send<Bytes>& send) override {
    return play_->carries(*this, from, send);
  }
  [[nodiscard]] bool reaches(std::uint32_t from, std::uint32_t to, bool answers) const override {
    return play_->reaches(from, to, answers);
  }
  [[nodiscard]] std::string describe(std::uint32_t node) const override {
    return running_[node].protocol->describe();
  }
  [[nodiscard]] std::string explain(std::uint32_t node, const Bytes& message) const override {
    return running_[node].protocol->explain(message);
  }

  void tell(std::uint32_t node, const Happening& event) {
    if (trace() != nullptr)
      Trace::Line(*trace(), now(), "event").field("node", node + 1).json("what", named(event));
    play_->happened(*this, node, event);
  }

  // As JSON that says which of the family's events it is.
  static std::string named(const Happening& event) {
    std::string json = codec::to_json(event);
    const std::string type = std::visit(
        [](const auto& each) { return boost::typeindex::type_id_runtime(each).pretty_name(); }, event);
    const std::string name = type.substr(type.rfind(':') + 1);
    return json == "{}" ? R"({"type":")" + name + "\"}" : R"({"type":")" + name + "\"," + json.substr(1);
  }

  struct Running {  // while the node is up
    D* protocol = nullptr;
    node::Hosted<D>* hosted = nullptr;
  };
  Play<D>* play_;
  std::vector<Running> running_;
};

}  // namespace quorate::sim::arena
