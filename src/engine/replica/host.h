// Around a replica: what it needs done, and how it is set up.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/descriptor.h"
#include "core/effects.h"
#include "core/keyring.h"
#include "core/replicated_log.h"
#include "replica/far/settings.h"
#include "replica/generation.h"

namespace quorate::crypto {
class Key;
}

namespace quorate::replica {

// What a replica needs done.
class Host {
 public:
  Host() = default;
  Host(const Host&) = delete;
  Host& operator=(const Host&) = delete;
  virtual ~Host() = default;

  virtual void send(NodeId to, Bytes frame) = 0;                       // may be lost
  virtual void persist(Ticket ticket, std::vector<Write> writes) = 0;  // answered by persisted(), in order
  // Committed entries are about to be applied, which takes a while: what is to be persisted should be on its
  // way to the disk by then.
  virtual void applying() {}
  virtual void set_timer(TimerId id, Instant at) = 0;  // replaces one of the same id
  virtual void cancel_timer(TimerId id) = 0;
  virtual void flush_state(Index upto) = 0;  // make the engine durable off-thread; answered by flushed(upto)
  virtual void await_flush() = 0;            // returns when no flush_state() is under way; rare, may block
  // Nothing more can be done safely: stop the node with this reason.
  virtual void halt(const std::string& reason) = 0;
  virtual void warn(const std::string& what) = 0;  // for the log that operators read
  // Observed changes, for routing, status and traces.
  virtual void leader_changed(NodeId leader, Epoch epoch) = 0;
  virtual void membership_changed(const Membership& membership) = 0;
  virtual void generation_changed(const Generation& /*generation*/) {}
  // For Byzantine protocols: the public key that a member has proven here, or an empty one; and the key that
  // the members have agreed on, which is told again and again.
  [[nodiscard]] virtual std::string key_of(NodeId /*member*/) const { return {}; }
  virtual void key_agreed(NodeId /*member*/, const std::string& /*key*/) {}
  // So many bytes are about to be copied or applied at a stretch.
  virtual void handling(std::size_t /*bytes*/) {}
  // Whether the release of each member has this one of Replica::abilities(); else in words who lacks it.
  [[nodiscard]] virtual std::expected<void, std::string> all_able(const std::string& /*ability*/) const {
    return {};
  }
  virtual void inform(const std::string& /*what*/) {}  // as warn(), of what is no trouble
  // Runs `job` on another thread, and then `done` as any other call of the replica, unless that is gone. The
  // job shares nothing with the replica that either changes. False: there is no other thread, and neither
  // runs.
  [[nodiscard]] virtual bool work(std::move_only_function<void()> /*job*/,
                                  std::move_only_function<void(Env&)> /*done*/) {
    return false;
  }
};

// What Byzantine protocols need. The host must also prove the sender of each frame.
struct Signing {
  std::shared_ptr<const Keyring> keys;
  Bytes domain;                  // names cluster and keyspace: signatures are good nowhere else
  std::vector<NodeId> sponsors;  // of a node that joins: the members that it knows before it has a state
  std::shared_ptr<byzantine_log::Foresight> foresight = {};  // the replica's to fill in
};

// A member's part in the verifiable log (certifier.h). Once that has begun, it goes on whatever `wanted`
// says.
struct Verifiable {
  bool wanted = false;
  std::string name;                        // in the log's origin
  std::uint64_t keep = 4'000'000;          // entries; 0: all. The largest of all members counts
  std::string secret;                      // random bytes, for the salts of a log that begins
  std::shared_ptr<const crypto::Key> key;  // without one, this member signs nothing
  // What a leaf says of a command's result, in at most 255 bytes. All members, in all releases, must say the
  // same. Null: nothing.
  std::string (*outcome)(const Bytes& result) = nullptr;
};

struct Config {
  NodeId self;
  std::uint64_t incarnation = 1;       // greater at every start of the process; from durable storage
  Duration request_timeout = 5s;       // when an operation without an outcome is given up
  Duration retry_interval = 100ms;     // between attempts to find a leader
  Duration periodic_interval = 250ms;  // how often the leader's model is asked for a command
  Duration digest_interval = 1s;       // between two comparisons of the replicas' states
  std::size_t max_pending = 65'536;    // operations without an outcome
  std::size_t max_pending_bytes = 256U << 20U;
  std::size_t max_batch_bytes = 256U << 10U;    // of one log entry's commands
  std::uint64_t flush_after_entries = 100'000;  // applied since the last flush of the state
  std::uint64_t flush_after_bytes = 12U << 20U;
  // Work on committed commands (models::Pace) before messages and timers get their turn, and how long that
  // lasts at least.
  std::size_t apply_units = 8'000;
  Duration apply_pause{};
  std::size_t snapshot_chunk_bytes = 32U << 10U;  // a heartbeat waits behind one at least
  Duration snapshot_timeout = 10s;                // without progress, a transfer is given up
  // Of a replica that makes its protocol itself: those that this program has, the one for a log that is of
  // none yet, and what they are made with.
  std::vector<Descriptor> protocols = {};
  std::string protocol = {};
  replicated_log::Settings settings = {};
  Signing signing = {};
  // Applied entries kept for members that miss the end of a generation. One that missed more gets a state.
  std::size_t recent_bytes = 4U << 20U;
  // A change of the voters is refused where too few of the new ones answer to commit anything
  // (held_changes.cc); they are given so long.
  bool strict_reconfiguration = true;
  Duration answer_timeout = 1s;
  Verifiable verifiable = {};
  // Under Byzantine protocols. So many signatures of messages are checked in place in one turn, since another
  // thread takes as long to answer. The rest are the host's work (bft/clerk.h).
  std::size_t checks_in_a_turn = 4;
  // A member that missed the end of a generation votes in the next one without a state, once so many attempts
  // have found none (bft/borrower.h).
  unsigned attempts_before_voting = 2;
  bool resting_clock = false;  // it votes that the clock may rest (bft/clock.h); release 0.2 can not follow
  Far far = {};
};

}  // namespace quorate::replica
