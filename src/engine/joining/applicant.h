// A new node asks to be let into a pool. The porter (porter.h) answers.
//
// The file `pool.seed` in its data directory keeps what it was told. Later starts ask nobody.
#pragma once

#include <chrono>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "cluster/admission.h"
#include "runtime/identity.h"
#include "tls/context.h"

namespace quorate::joining {

struct Applicant {
  std::string directory;
  std::string seeds;  // as net/seeds.h takes them
  std::string token;
  std::shared_ptr<tls::Context> dial_tls;  // null: the links are plain
  // What it tells of itself. `local`: all seeds are on this machine.
  std::function<cluster::Machine(NodeId self, const std::string& key, bool local)> describe;
  std::string seeds_name;  // as its user knows them, for messages
  std::string token_name;
  std::optional<std::chrono::milliseconds> patience = {};  // none: it waits for ever
};

struct Joined {
  runtime::Identity identity;
  cluster::Delta seed;
};

[[nodiscard]] std::expected<Joined, std::string> join(
    const Applicant& applicant);  // blocks until it is let in
[[nodiscard]] std::optional<cluster::Delta> kept_seed(const std::string& directory);

}  // namespace quorate::joining
