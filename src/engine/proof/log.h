// The verifiable log as a part of a replica's state: a leaf for each executed command, and who signs. It is
// deterministic. Members change it by motions, which go through the replicated log
// (docs/adr/0022-a-log-that-outsiders-verify.md).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <boost/describe.hpp>

#include "core/bytes.h"
#include "core/ids.h"
#include "proof/signers.h"
#include "proof/tree.h"

namespace quorate::proof {

inline constexpr const char* ability = "verifiable logs";

struct Enrol {  // a member tells of itself; until the log has begun, this is a vote that it should
  std::string key;
  std::uint64_t keep = 0;
  std::string name = {};    // for the origin
  std::string secret = {};  // for the salts
};
struct Nominate {                 // the signers should be these voters
  std::uint64_t nominations = 0;  // that the member has seen: one that lags knows old voters
  std::vector<NodeId> voters;
  std::vector<NodeId> learners = {};
};
struct Endorse {
  std::uint64_t nominations = 0;
  std::string signature;  // of the nominated set; empty: too few are left to endorse it
};
using Motion = std::variant<Enrol, Nominate, Endorse>;
BOOST_DESCRIBE_STRUCT(Enrol, (), (key, keep, name, secret))
BOOST_DESCRIBE_STRUCT(Nominate, (), (nominations, voters, learners))
BOOST_DESCRIBE_STRUCT(Endorse, (), (nominations, signature))

// A motion as a command of the replica's own. No Succession begins like it.
[[nodiscard]] Bytes command_of(const Motion& motion);
[[nodiscard]] inline bool is_motion(std::string_view command) { return command.starts_with('\0'); }

// What may stand in an origin of `name`.
[[nodiscard]] std::string origin_name(std::string_view name);

struct Roll {          // all that motions change
  std::string origin;  // empty: the log has not begun
  std::string secret;
  Index begun;                             // at this entry of the replicated log
  std::map<std::uint64_t, Enrol> members;  // without their secrets
  std::uint64_t nominations = 0;
  std::optional<Signers> signers;
  std::optional<Signers> nominated;
  std::map<std::uint64_t, std::string> endorsements;
};
BOOST_DESCRIBE_STRUCT(Roll, (),
                      (origin, secret, begun, members, nominations, signers, nominated, endorsements))

class Log {
 public:
  // `state` stays valid until the next call. It has applied the entries up to `applied`.
  void open(const storage::Reader& state, Index applied);
  [[nodiscard]] const std::string& flaw() const { return flaw_; }  // of that state; empty if there is none

  struct Mover {
    NodeId member;
    Index at;
    // Where members may lie: the voters. There all replicas know the same ones, and no single member is
    // believed.
    std::optional<std::vector<NodeId>> among_liars = {};
  };
  void move(const Bytes& command, const Mover& by, storage::Transaction& txn);
  void append(std::string_view command, std::string_view outcome, storage::Transaction& txn);
  void settle(Index applied, storage::Transaction& txn);  // behind each batch
  [[nodiscard]] std::uint64_t rows() const;

  [[nodiscard]] bool begun() const { return !roll_.origin.empty(); }
  [[nodiscard]] const Roll& roll() const { return roll_; }
  [[nodiscard]] std::uint64_t changes() const { return changes_; }  // of the roll, in this process
  [[nodiscard]] const Tree& tree() const { return tree_; }
  [[nodiscard]] std::string salt(std::uint64_t index) const;
  [[nodiscard]] std::optional<Checkpoint> checkpoint(std::uint64_t size) const;
  [[nodiscard]] std::string keys() const;  // the text of all sets so far

  // The set of these voters, if a quorum of them has told keys and it is neither in force nor nominated.
  [[nodiscard]] std::optional<Signers> due(const std::vector<NodeId>& voters, bool byzantine) const;
  [[nodiscard]] bool beyond_endorsing() const;  // too few of the signers stay in the nominated set

 private:
  void carry_out(Enrol motion, const Mover& by, storage::Transaction& txn);
  void carry_out(Nominate motion, const Mover& by, storage::Transaction& txn);
  void carry_out(Endorse motion, const Mover& by, storage::Transaction& txn);
  void hand_over(storage::Transaction& txn);
  void note_roll();
  [[nodiscard]] Hash salts(std::uint64_t pair) const;

  const storage::Reader* state_ = nullptr;
  Roll roll_;
  bool has_roll_ = false;  // as a row
  Tree tree_;
  std::uint64_t keep_ = 0;
  Hash salts_{};  // of the pair that the next entry is in, if it is the second
  std::uint64_t changes_ = 0;
  std::string flaw_;
};

}  // namespace quorate::proof
