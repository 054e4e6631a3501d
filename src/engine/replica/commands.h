// A replica's commands: from a client to the log, here or through the leader, each executed at most once.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "core/replicated_log.h"
#include "replica/common.h"
#include "replica/flushes.h"
#include "replica/operations.h"
#include "replica/pending.h"
#include "replica/runner.h"

namespace quorate::replica {

class Commands {
 public:
  Commands(Common& common, Runner& runner, const Flushes& flushes)
      : common_(common), runner_(runner), flushes_(flushes) {}

  void propose(const Env& env, Bytes command, Done done, std::uint64_t stream);
  void propose_succession(const Env& env, Bytes succession, Done done);  // not bounded: few ask for one
  [[nodiscard]] Report& report() { return report_; }  // to the council; it leaves with the next batch
  void pump(Env& env);
  void expire(const Env& env);

  // What became of them.
  void committed() { congested_ = false; }
  void executed(std::vector<State::Executed> commands);
  void restored();  // what took effect within the new state has an outcome that nobody can tell any more
  void give_up(std::uint64_t number);

  // There is a new leader.
  void send_anew();
  void protocol_ended() {
    congested_ = false;
    report_ = {};
  }

  void on_frame(Forward&& frame);
  void on_frame(const Env& env, const ForwardRefused& frame);

  [[nodiscard]] std::size_t count() const { return pending_.count(); }
  [[nodiscard]] bool waiting() const { return !unsent_.empty() || !forwarded_.empty(); }  // for a pump
  [[nodiscard]] std::uint64_t next_number() const { return pending_.end(); }
  [[nodiscard]] bool adds_up() const;
  void close();

 private:
  [[nodiscard]] bool lags() const;
  [[nodiscard]] bool must_wait() const;
  void pump_signed(Env& env);
  void pump_successions(Env& env);
  std::vector<Command> take_unsent(Instant now);
  void propose_batches(Env& env, const std::vector<Command>& commands);
  void keep_or_refuse(std::span<const Command> commands);
  void forward_batches(const std::vector<Command>& commands);
  std::optional<replicated_log::Refused> propose_batch(Env& env, const CommandBatch& batch);
  void refuse(std::span<const Command> commands, bool busy);
  void requeue(std::uint64_t number);

  Common& common_;
  Runner& runner_;
  const Flushes& flushes_;
  PendingCommands pending_;
  Report report_;
  std::vector<std::uint64_t> unsent_;  // numbers of pending commands that wait for the next pump
  std::vector<Command> forwarded_;     // other nodes' commands that wait for the next pump
  std::size_t forwarded_bytes_ = 0;
  std::vector<Command> successions_;  // of any node, likewise
  bool congested_ = false;            // the protocol refused: wait for a commit or a tick
  bool others_first_ = false;         // next time, after it refused
};

}  // namespace quorate::replica
