// The level of a read: that of its header `quorate-read`, or else of its keyspace (docs/guide/far-apart.md).
#pragma once

#include <optional>
#include <string_view>
#include <utility>

#include "etcd/api/core.h"
#include "replica/far/level.h"

namespace quorate::api::etcd {

// etcd's gateway passes on what has the longer name.
[[nodiscard]] inline std::string_view named_level(const http::Call& call) {
  const std::string_view named = call.header("quorate-read");
  return named.empty() ? call.header("grpc-metadata-quorate-read") : named;
}

// Core::linearizable() for a read of keys, which also waits for a transaction across keyspaces that holds
// them.
template <class F>
void linearizable_keys(Core& core, CallPtr call, F read) {
  core.backend().read_at({}, [&core, call = std::move(call),
                              read = std::move(read)](const replica::Outcome<Index>& outcome) mutable {
    if (!outcome) return core.read_failed(*call, outcome.error());
    if (!call->open()) return;
    Status refused = core.callers.admit(*call);
    refused.ok() ? read(call) : call->finish(std::move(refused));
  });
}

// Runs `read` once the state is fresh enough, or answers with what is in the way.
template <class F>
void at_its_level(Core& core, CallPtr call, F read) {
  replica::ReadLevel level = core.backend().usual_level();
  if (const std::string_view named = named_level(*call); !named.empty()) {
    const auto parsed = replica::parse_read_level(named);
    if (!parsed) return call->finish({Code::invalid_argument, "quorate-read: " + parsed.error()});
    level = *parsed;
  }
  if (level.kind == replica::ReadLevel::Kind::linearizable)
    return linearizable_keys(core, std::move(call), std::move(read));
  if (level.kind == replica::ReadLevel::Kind::local) return read(call);
  core.backend().read_at(
      level, [&core, call, read = std::move(read)](const replica::Outcome<Index>& outcome) mutable {
        outcome ? core.settled(std::move(call), std::move(read)) : core.read_failed(*call, outcome.error());
      });
}

}  // namespace quorate::api::etcd
