// Every protocol whose keyspace is no replicated log, by name. Configuration, server and command line find
// them here alone: adding one is a line in logless.cc.
#pragma once

#include <cstddef>
#include <expected>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "node/stateful.h"
#include "recovery/hooks.h"
#include "server/service.h"

namespace quorate::server {

struct Logless {
  const char* name;   // as in `protocol = "NAME"`
  const char* model;  // the one that it serves
  std::size_t nodes;  // that `quorate dev` starts
  const backup::Format* backup;
  // Checks the settings, `options` too. Both arguments may be gone when the group is made.
  std::expected<node::MakeStateful, std::string> (*group)(const Config& node, const Keyspace& keyspace);
  std::unique_ptr<BareService> (*serve)(const Premises& premises, node::Stateful& group);
  // The model of a small replicated log that holds its members. With one they can change, and a pool can
  // place it. Without, they are the cluster's first members.
  std::unique_ptr<models::Model> (*members)() = nullptr;
  // For `quorate recover`: how the states of several nodes become one, and what else a node needs to go on
  // alone with that state.
  recovery::MergeCopies merge = nullptr;
  std::expected<recovery::Restart, std::string> (*go_on_alone)(const Config& node, const Keyspace& keyspace,
                                                               const storage::Reader& state) = nullptr;
};

[[nodiscard]] std::span<const Logless> logless_protocols();
[[nodiscard]] const Logless* find_logless(std::string_view name);  // null if there is none
[[nodiscard]] bool stands_alone(const Keyspace& keyspace);         // it has no replicated log at all
[[nodiscard]] std::vector<std::string> protocol_names();           // the registry's too

}  // namespace quorate::server
