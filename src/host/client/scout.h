// Looks for an endpoint with less load, by the figures that `quorate nodes` shows. Its questions travel
// beside the client's calls, so no call waits for them.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "client/client.h"
#include "core/rng.h"

namespace quorate::client {

// In requests a second. `load` is that of the client's node, and `own` is the client's part of it.
// All clients see the same figures. If all moved, the idlest of `nodes` would be the busiest next.
[[nodiscard]] double chance_to_move(double load, double own, double least, std::size_t nodes);

class Scout {
 public:
  Scout(Loop& loop, const Options& options);

  // Before each call over `connection`, which leads to the endpoint `current`. Gives a better one, or
  // nothing.
  [[nodiscard]] std::optional<std::size_t> advise(const std::shared_ptr<Connection>& connection,
                                                  std::size_t current);

 private:
  // An address does not tell which node is behind it, so each endpoint is asked.
  struct Probe {
    std::shared_ptr<Connection> connection;
    std::unique_ptr<RawStream> status{};
    bool unreachable = false;
  };

  [[nodiscard]] std::unique_ptr<RawStream> ask(std::shared_ptr<Connection> connection, std::string_view path);
  void probe_all();
  [[nodiscard]] std::optional<std::size_t> choose(std::size_t current);
  void rest();

  Loop& loop_;
  const Options& options_;
  Rng rng_;
  Time resting_since_ = Clock::now();
  std::uint64_t calls_ = 0;  // since then
  Time due_;                 // of the next survey, or of the end of the one under way
  std::unique_ptr<RawStream> survey_;
  std::string pool_;  // its answer
  std::deque<Probe> probes_;
};

}  // namespace quorate::client
