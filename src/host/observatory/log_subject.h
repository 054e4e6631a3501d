// What the subjects of replicated logs have in common.
#pragma once

#include <string>

#include <fmt/chrono.h>

#include "dashboard/pager.h"
#include "observatory/subjects.h"
#include "server/space_watch.h"

namespace quorate::server {

template <class Model>
class LogSubject : public dashboard::Subject {
 public:
  explicit LogSubject(const Served& served) : served_(served) {}
  bool busy() override { return !served_.keyspace.settled(); }

 protected:
  using Rank = dashboard::Viewer::Rank;
  using LoggedIn = std::move_only_function<void(Told<dashboard::Viewer>)>;

  [[nodiscard]] Model& model() const { return static_cast<Model&>(served_.keyspace.model()); }

  // `judge` tells by the command's result what came of it.
  void propose(Bytes command, bool grows, Told<void> (*judge)(const Bytes& result), Edited done) {
    const auto used = [this] {
      dashboard::Replica replica;
      describe(replica);
      return replica.bytes;
    };
    if (const std::string why = grows ? why_no_room(served_, used) : ""; !why.empty())
      return done(std::unexpected("There is no room: " + why + "."));
    submit(std::move(command), [judge, done = std::move(done)](replica::Outcome<Bytes> outcome) mutable {
      done(outcome ? judge(*outcome)
                   : std::unexpected(
                         fmt::format("It may or may not be done: {}.", replica::to_string(outcome.error()))));
    });
  }

  virtual void submit(Bytes command, replica::Done done) {
    served_.keyspace.propose(std::move(command), std::move(done));
  }

  const Served served_;
};

[[nodiscard]] inline std::string date_of(std::int64_t seconds) {
  constexpr std::int64_t year_10000 = 253'402'300'800;
  if (seconds < 0 || seconds >= year_10000) return std::to_string(seconds);
  return fmt::format("{:%Y-%m-%d %H:%M:%S} UTC", fmt::gmtime(static_cast<std::time_t>(seconds)));
}

}  // namespace quorate::server
