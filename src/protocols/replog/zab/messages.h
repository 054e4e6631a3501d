// What the servers of an ensemble send each other. The names are those of ZooKeeper and of its paper
// (Junqueira, Reed, Serafini 2011). A sender's id travels with the link. Fields may be added at the end of a
// message.
//
// Links lose, repeat and reorder. So each message states something that stays true as long as its epoch
// lasts, and whoever can not use it any more ignores it.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include <boost/describe.hpp>

#include "core/entry.h"
#include "core/ids.h"
#include "core/replicated_log.h"

namespace quorate::zab {

// A transaction's number: the epoch of the leader that proposed it, then its place. ZooKeeper counts from the
// beginning in each epoch; here the place is the index in the log. The order is the same.
struct Zxid {
  Epoch epoch;
  Index index;
  friend auto operator<=>(const Zxid&, const Zxid&) = default;
};
BOOST_DESCRIBE_STRUCT(Zxid, (), (epoch, index))
inline std::string to_string(const Zxid& zxid) {
  return quorate::to_string(zxid.epoch) + "." + quorate::to_string(zxid.index);
}

enum class ServerState : std::uint8_t { looking = 0, following = 1, leading = 2 };

// Election.

struct Notification {
  static constexpr const char* name = "Notification";
  ServerState state = ServerState::looking;
  NodeId leader;        // whom the sender votes for, or follows; itself if it leads
  Epoch peer_epoch;     // the sender's own history: of which leader it was last,
  Zxid zxid;            // and where it ends
  bool stands = false;  // the sender may be voted for
  bool hears_you = false;
  Epoch epoch;  // of a leader in office; none as long as it is not
};

// Discovery (the paper's phase 1).

struct FollowerInfo {  // I follow you
  static constexpr const char* name = "FollowerInfo";
  Epoch accepted_epoch;
  NodeId accepted_leader;  // to whom that was promised
};
struct LeaderInfo {  // I lead this epoch, a new one: where does your history end?
  static constexpr const char* name = "LeaderInfo";
  Epoch epoch;
  std::optional<Zxid> behind;  // and what of it is behind this? I lack it
};
struct AckEpoch {  // I accept nothing of earlier epochs any more, and this is my history
  static constexpr const char* name = "AckEpoch";
  Epoch epoch;
  Epoch current_epoch;    // of the leader whose history it was last
  Zxid zxid;              // where it ends
  bool in_step = false;   // the sender takes proposals
  bool abstains = false;  // it lost what others counted on: its promise does not count
  // Where a part of it was asked for: behind what, the last in it that is not behind that, and what follows.
  std::optional<Zxid> asked;
  Zxid behind;
  std::vector<Entry> history;
};

// Synchronisation (phase 2).

struct Trunc {  // your history ends with `from`, which is not in mine: drop all behind `to`
  static constexpr const char* name = "Trunc";
  Epoch epoch;
  Zxid from;
  Zxid to;
};
struct Diff {  // your history ends with `behind`, which is in mine: this follows
  static constexpr const char* name = "Diff";
  Epoch epoch;
  Zxid behind;
  std::vector<Entry> entries;
  Index commit;
};
struct NewLeader {  // my history up to here is that of the new epoch
  static constexpr const char* name = "NewLeader";
  Epoch epoch;
  Zxid zxid;
};
struct UpToDate {  // a quorum has the history of the new epoch: all of it is committed, and I am in office
  static constexpr const char* name = "UpToDate";
  Epoch epoch;
  Index commit;
};

// Broadcast (phase 3).

struct Propose {
  static constexpr const char* name = "Propose";
  Epoch epoch;
  Index behind;
  std::vector<Entry> entries;
  Index commit;
};
struct Ack {  // I have your history up to here, durably
  static constexpr const char* name = "Ack";
  Epoch epoch;
  Index index;
  bool current = false;  // it is my currentEpoch, too: the Ack of NEWLEADER, and all behind it
  bool missing = false;  // what you sent does not follow that
};
struct Commit {
  static constexpr const char* name = "Commit";
  Epoch epoch;
  Index index;
};
struct Ping {  // a learner sends it back
  static constexpr const char* name = "Ping";
  Epoch epoch;
  std::uint64_t round = 0;
  Index commit;  // of a learner: only if it is no member any more
  bool in_office = false;
  bool in_step = false;  // of a learner: it takes proposals
};

// Not in the paper: where a leader ends its epoch by itself, nobody needs to wait for a time-out.
struct Resign {
  static constexpr const char* name = "Resign";
  Epoch epoch;
  NodeId successor;   // whom to follow now; none: elect one
  bool lead = false;  // it is the receiver
};

// ZooKeeper's sync(), but that a quorum confirms the leader first.
struct Sync {
  static constexpr const char* name = "Sync";
  std::uint64_t id = 0;
  replicated_log::ReadMode mode = replicated_log::ReadMode::quorum;
};
struct SyncReply {
  static constexpr const char* name = "SyncReply";
  std::uint64_t id = 0;
  bool success = false;
  Index index;
};

using Message = std::variant<Notification, FollowerInfo, LeaderInfo, AckEpoch, Trunc, Diff, NewLeader,
                             UpToDate, Propose, Ack, Commit, Ping, Resign, Sync, SyncReply>;

BOOST_DESCRIBE_STRUCT(Notification, (), (state, leader, peer_epoch, zxid, stands, hears_you, epoch))
BOOST_DESCRIBE_STRUCT(FollowerInfo, (), (accepted_epoch, accepted_leader))
BOOST_DESCRIBE_STRUCT(LeaderInfo, (), (epoch, behind))
BOOST_DESCRIBE_STRUCT(AckEpoch, (), (epoch, current_epoch, zxid, in_step, abstains, asked, behind, history))
BOOST_DESCRIBE_STRUCT(Trunc, (), (epoch, from, to))
BOOST_DESCRIBE_STRUCT(Diff, (), (epoch, behind, entries, commit))
BOOST_DESCRIBE_STRUCT(NewLeader, (), (epoch, zxid))
BOOST_DESCRIBE_STRUCT(UpToDate, (), (epoch, commit))
BOOST_DESCRIBE_STRUCT(Propose, (), (epoch, behind, entries, commit))
BOOST_DESCRIBE_STRUCT(Ack, (), (epoch, index, current, missing))
BOOST_DESCRIBE_STRUCT(Commit, (), (epoch, index))
BOOST_DESCRIBE_STRUCT(Ping, (), (epoch, round, commit, in_office, in_step))
BOOST_DESCRIBE_STRUCT(Resign, (), (epoch, successor, lead))
BOOST_DESCRIBE_STRUCT(Sync, (), (id, mode))
BOOST_DESCRIBE_STRUCT(SyncReply, (), (id, success, index))

// The durable records beside the log.

struct AcceptedEpoch {  // the paper's f.p: nothing of earlier epochs is accepted any more
  Epoch epoch;
  NodeId leader;          // to whom it was promised; nobody else leads this epoch with this node's help
  bool abstains = false;  // it was not: see Lost
};
struct CurrentEpoch {  // the paper's f.a: the history is, or was, that of this epoch's leader
  Epoch epoch;
};
struct Lost {  // of a node whose log was damaged: in epochs up to this one others counted on what it lost
  Epoch epoch;
};
BOOST_DESCRIBE_STRUCT(AcceptedEpoch, (), (epoch, leader, abstains))
BOOST_DESCRIBE_STRUCT(CurrentEpoch, (), (epoch))
BOOST_DESCRIBE_STRUCT(Lost, (), (epoch))
inline constexpr const char* accepted_epoch_key = "zab/accepted_epoch";
inline constexpr const char* current_epoch_key = "zab/current_epoch";
inline constexpr const char* lost_key = "zab/lost";
// The membership a node began with: a later start must not take another one from its settings.
inline constexpr const char* initial_key = "zab/initial";

}  // namespace quorate::zab
