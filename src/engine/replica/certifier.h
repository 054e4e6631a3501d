// Certificates of the verifiable log. A member that is asked for one names a size, and each signer answers
// with its signature of its own tree of that size. Nothing is signed while nobody asks.
//
// A member signs only what it has applied. That is committed, so it is durable at a quorum.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "proof/log.h"
#include "replica/commands.h"
#include "replica/common.h"
#include "replica/enrolment.h"

namespace quorate::replica {

class Certifier {
 public:
  Certifier(Common& common, Commands& commands)
      : common_(common), commands_(commands), enrolment_(common, commands) {}

  void certify(const Env& env, CertifyDone done);
  void prove(const Env& env, Bytes command, ProveDone done);

  void on_frame(NodeId from, const AskSignature& frame);
  void on_frame(NodeId from, SignatureTold&& frame);
  [[nodiscard]] bool timer(TimerId id);  // false: it is not the certifier's
  void pump(const Env& env);             // in front of that of the commands
  void close();

  [[nodiscard]] const proof::Log& log() const { return common_.state.log(); }
  [[nodiscard]] bool wanted() const { return common_.config.verifiable.wanted; }
  [[nodiscard]] std::string why_not_begun() const { return enrolment_.why_not_begun(); }
  // The last checkpoint that was certified here since the start; empty if there is none.
  [[nodiscard]] const std::string& latest() const { return latest_.note; }

 private:
  static constexpr TimerId retry_timer{(3ULL << 62U) + 7};

  struct Certified {
    proof::Head head;
    std::uint64_t set = 0;
    std::string note;
  };
  struct Waiting {  // for a certificate of at least this size
    std::uint64_t size = 0;
    Instant deadline;
    CertifyDone done;
  };
  struct Held {  // until the log has begun
    Bytes command;
    Instant deadline;
    ProveDone done;
  };
  struct Round {
    proof::Head head;
    std::uint64_t set = 0;
    std::string text;
    std::map<std::uint64_t, std::string> signatures;
    Instant ask_at;
  };

  void wait_for(std::uint64_t size, Instant deadline, CertifyDone done);
  void release_held(const Env& env);
  void propose(const Env& env, Bytes command, ProveDone done);
  [[nodiscard]] Attested receipt(std::uint64_t leaf, const Bytes& command, const Bytes& result);
  void answer_askers();
  [[nodiscard]] std::optional<std::string> signature(std::uint64_t size);
  void begin_round(const Env& env);
  void ask(const Env& env);
  void serve();
  void expire(const Env& env);
  [[nodiscard]] std::string why_uncertified() const;

  Common& common_;
  Commands& commands_;
  Enrolment enrolment_;
  std::deque<Held> held_;
  std::deque<Waiting> waiting_;
  std::optional<Round> round_;
  Certified latest_;
  std::optional<proof::Subtrees> subtrees_;  // shared by the receipts of one certificate
  std::map<NodeId, std::uint64_t> asked_;    // by others, for a size that is not applied yet
  std::optional<SignatureTold> signed_;      // last
  std::set<NodeId> accused_;
  bool timer_runs_ = false;
};

}  // namespace quorate::replica
