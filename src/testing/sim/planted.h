// For tests of the simulator: it must bite. Protocols with a bug planted around them, and whether it is
// found.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "registry/registry.h"
#include "sim/run.h"

namespace quorate::sim::planted {

using replicated_log::Event;
using replicated_log::Protocol;

// Passes everything through; a bug overrides what it spoils.
class Spoiled : public Protocol {
 public:
  explicit Spoiled(std::unique_ptr<Protocol> inner) : inner_(std::move(inner)) {}
  void start(Env& env) override {
    inner_->start(env);
    spoil_effects();
  }
  void step(Env& env, In&& input) override {
    if (!spoil_input(input)) return;
    inner_->step(env, std::move(input));
    spoil_effects();
  }
  [[nodiscard]] std::optional<std::string> check_invariants() const override {
    return inner_->check_invariants();
  }
  [[nodiscard]] std::string describe() const override { return inner_->describe(); }
  [[nodiscard]] std::string explain(const Bytes& message) const override { return inner_->explain(message); }
  [[nodiscard]] Epoch known_epoch() const override { return inner_->known_epoch(); }

 protected:
  virtual bool spoil_input(In&) { return true; }  // false: the input is dropped
  virtual void spoil(Effect<Bytes, Event>&) {}

 private:
  void spoil_effects() {
    for (auto& effect : inner_->take()) {
      spoil(effect);
      effects_.push_back(std::move(effect));
    }
  }
  std::unique_ptr<Protocol> inner_;
};

// Unless a test says otherwise, a node whose log is damaged does not come back.
inline Descriptor sound(const char* protocol) {
  Descriptor found = *registry::find(protocol).value();
  found.rejoin = nullptr;
  return found;
}

template <class Bug>
Descriptor with(const char* protocol) {
  Descriptor spoiled = sound(protocol);
  spoiled.make = [make = spoiled.make](const replicated_log::Settings& settings, Recovered recovered) {
    return std::make_unique<Bug>(make(settings, std::move(recovered)));
  };
  return spoiled;
}

// True once a seed violates the property (any, if none is named).
inline bool found(const Options& options, std::uint64_t seeds, std::string_view property = {}) {
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    const Result result = run_seed(options, seed);
    if (!result.ok && (property.empty() || result.property == property)) return true;
  }
  return false;
}

// The same, by what the failure says.
inline bool found_saying(const Options& options, std::uint64_t seeds, std::string_view words) {
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    const Result result = run_seed(options, seed);
    if (!result.ok && result.failure.find(words) != std::string::npos) return true;
  }
  return false;
}

inline Options options_with(Descriptor protocol, const char* faults = "all") {
  Options options;
  options.protocol = std::move(protocol);
  options.faults = FaultSet::parse(faults).value();
  options.operations = 300;
  options.usual_bounds = true;  // or it would be another protocol, without the bug
  return options;
}

// Beyond a node whose log was damaged there may be no quorum that is whole.
inline Options options_with_damaged_majority(Descriptor protocol) {
  Options options = options_with(std::move(protocol));
  options.protocol.rejoin = registry::find(options.protocol.name).value()->rejoin;
  options.damaged_majority = true;
  return options;
}

// Where partial partitions last.
inline Options parted(Descriptor protocol) {
  Options options = options_with(std::move(protocol), "none");
  options.nodes = 5;
  options.operations = 50;
  options.lasting = true;
  return options;
}

}  // namespace quorate::sim::planted
