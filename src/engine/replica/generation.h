// A keyspace's life is a sequence of generations, each carried by one protocol. A command in the log, the
// Succession, ends one; the next begins behind it, from the state that it left, and so at every node alike.
// What the old protocol still puts in the log behind that command is void. Why nothing is lost by it, nor
// done twice: docs/adr/0011-generations.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/describe.hpp>

#include "core/entry.h"
#include "core/ids.h"

namespace quorate::replica {

struct Past {  // a generation that is over
  std::string protocol;
  Index end;  // of its last entry
  friend bool operator==(const Past&, const Past&) = default;
};

struct Generation {
  std::uint64_t number = 0;  // so many changes of protocol came before it
  std::string protocol;      // empty in the first one, where nobody said
  std::vector<Past> past;    // the latest of them, in order
  friend bool operator==(const Generation&, const Generation&) = default;

  // Where generation `ended` ended; none where that is forgotten, or not so.
  [[nodiscard]] Index end_of(std::uint64_t ended) const {
    const std::uint64_t ago = number - ended;
    return ended >= number || ago > past.size() ? Index() : past[past.size() - ago].end;
  }
  // Its data was this protocol's once.
  [[nodiscard]] bool ran(const std::string& name) const {
    for (const Past& each : past) {
      if (each.protocol == name) return true;
    }
    return false;
  }
};

// The command. It counts in the generation it names only, so of two that were asked for at once the first is
// done, and the other is answered with what came of it.
struct Succession {
  std::uint64_t ends = 0;
  std::string from;  // its protocol
  std::string to;    // the next one's
  std::vector<Member> members =
      {};  // of the next one, where a Byzantine protocol ends or begins; empty: the same
  // What the asker had applied. No entry names the first members, so a node that joined may get here without
  // knowing any. Then no entry has changed them, and these are the first.
  // Where a Byzantine generation ends and the next has learners, this names all members, and `members` the
  // voters. So release 0.2 counts the votes for it as this one does.
  Membership known = {};
  // Where a Byzantine protocol begins. Its members compare whole states, and a node that joined or lost its
  // state may have noted other departures than the rest.
  std::optional<std::vector<NodeId>> departed = {};
};
// The members that a Succession of a Byzantine generation names; empty: the same.
[[nodiscard]] inline const std::vector<Member>& members_named(const Succession& motion) {
  return motion.members.empty() || motion.known.members.empty() ? motion.members : motion.known.members;
}
struct SuccessionResult {
  bool done = false;
  Generation now;
};

// What a node's log tells of it, beside the protocol's own records.
struct GenerationRecord {
  Generation generation;
  // The state it began from. Until that is flushed, the log keeps the entries that lead to it.
  SnapshotMeta begins;
  // The membership entries among those that took effect. A protocol may leave a void one in its log, and is
  // not there to say so at the next start. Absent: all took effect.
  std::optional<std::vector<Index>> changes = {};
  Membership first = {};  // before entry 1, as the first protocol told it; empty: as configured
};
inline constexpr const char* generation_key = "host/generation";
// One of these may follow the name of the protocol in that record. Release 0.2 would vote or execute where it
// must not, and so refuses to start.
inline constexpr std::string_view forgetful_mark = ", being repaired";  // Lineage::forgetful()
inline constexpr std::string_view bare_mark = ", without its state";    // Lineage::begin_bare()

// What a received state notes of its sender. It is durable with that state, since a crash may come before the
// generation's protocol has written anything.
struct Receipt {
  std::uint64_t generation = 0;
  Epoch known_epoch;  // replicated_log::Settings::known_epoch
};

BOOST_DESCRIBE_STRUCT(Receipt, (), (generation, known_epoch))
BOOST_DESCRIBE_STRUCT(Past, (), (protocol, end))
BOOST_DESCRIBE_STRUCT(Generation, (), (number, protocol, past))
BOOST_DESCRIBE_STRUCT(Succession, (), (ends, from, to, members, known, departed))
BOOST_DESCRIBE_STRUCT(SuccessionResult, (), (done, now))
BOOST_DESCRIBE_STRUCT(GenerationRecord, (), (generation, begins, changes, first))

[[nodiscard]] inline Generation next_generation(Generation now, const Succession& by, Index end) {
  constexpr std::size_t most_remembered = 256;
  now.past.push_back({by.from, end});
  if (now.past.size() > most_remembered) now.past.erase(now.past.begin());
  return {now.number + 1, by.to, std::move(now.past)};
}

}  // namespace quorate::replica
