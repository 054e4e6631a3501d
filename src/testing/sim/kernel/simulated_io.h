// The Io of one simulated process. What the node wants becomes events of the kernel, and is shown to the
// tenant whose group wants it.
#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "node/io.h"
#include "sim/kernel/event_queue.h"

namespace quorate::sim {

class Machine;

class SimulatedIo final : public node::Io {
 public:
  explicit SimulatedIo(Machine& machine) : machine_(&machine) {}

  // The events that it has asked for.
  void sync();
  void persisted();
  void flush(KeyspaceId group, Index upto);
  void flushed(KeyspaceId group, Index upto);
  void worked(std::uint64_t number);
  void end_turn();

  [[nodiscard]] Env env() override;
  void wake() override {}  // whoever asks a node for something lets its machine settle
  void send(NodeId to, KeyspaceId group, Bytes frame) override;
  void announce(KeyspaceId channel, const Bytes& word) override;
  void link(const Addresses& /*peers*/) override {}  // the network reaches every machine
  [[nodiscard]] std::string key_of(NodeId member) const override { return "key " + to_string(member); }
  void keep_key(NodeId member, const std::string& key) override;
  void append(KeyspaceId group, Ticket ticket, std::vector<Write> writes) override;
  void write_log() override {}
  [[nodiscard]] storage::Wal::Stats log_stats() const override;
  [[nodiscard]] std::optional<storage::Disk::Space> space() override { return std::nullopt; }
  void set_timer(KeyspaceId group, TimerId id, Instant at) override;
  void cancel_timer(KeyspaceId group, TimerId id) override;
  void flush(KeyspaceId group, Index upto, storage::Engine& state, Flushed done) override;
  void end_flush(KeyspaceId group) override;
  void work(KeyspaceId group, Work job, Work done) override;

 private:
  struct Flush {
    storage::Engine::FlushJob job;  // none once it has run
    Flushed done;
  };

  void want_sync();

  Machine* machine_;
  std::map<KeyspaceId, Ticket> appended_;  // and not taken by a sync yet
  std::map<KeyspaceId, Ticket> written_;   // by the sync under way
  bool syncing_ = false;
  bool syncs_at_end_of_turn_ = false;
  std::map<std::pair<KeyspaceId, Index>, Flush> flushes_;
  std::map<std::uint64_t, Work> jobs_;  // what follows each
  std::uint64_t last_job_ = 0;
};

}  // namespace quorate::sim
