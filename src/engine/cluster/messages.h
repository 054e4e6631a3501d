// What the nodes of a pool say to each other, on one channel. New alternatives and fields go at the end.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "cluster/atlas.h"
#include "cluster/commands.h"
#include "replica/operations.h"

namespace quorate::cluster {

struct Carried {  // a frame of a keyspace, where either end is a seat
  NodeId from{};
  NodeId to{};
  KeyspaceId keyspace{};  // where `to` is a node
  Bytes frame{};
};
struct Gossip {  // pulse.h
  Bytes message{};
  Duration sent{};  // by the sender's clock, in a pool that adapts
  Duration echo{};  // `sent` of the gossip that this one answers
};
struct Aside {  // of whoever hosts the pool
  Bytes message{};
};

// copy.h. A Delta answers.
struct Since {
  Version version = 0;
};
struct Dismissed {};  // the pool has removed you

// calls.h
struct Call {
  std::uint64_t id = 0;
  Bytes command{};
};
struct Called {
  std::uint64_t id = 0;
  Answer answer{};
  NodeId by{};
};

// founding.h
struct Propose {
  std::uint64_t pool = 0;
};
struct Willing {
  std::uint64_t pool = 0;
  std::string objection{};
};

// sleep.h; between seats
struct Lull {
  NodeId from{};
  NodeId to{};
  Epoch epoch{};
  Index applied{};
};
struct Lulled {
  NodeId from{};
  NodeId to{};
  bool asleep = false;  // else the leader is wanted awake
};

// survey.h
struct Inquire {
  std::uint64_t id = 0;
};
struct Led {  // a keyspace, as its leader sees it
  Serial serial = 0;
  std::uint64_t generation = 0;
  Epoch epoch{};
  Index applied{};
  bool asleep = false;
};
struct Unapplied {  // a keyspace that a node does not serve with the settings of its row
  Serial serial = 0;
  std::string failure{};  // empty: the node is still changing over
};
struct Load {
  std::uint64_t id = 0;
  std::uint64_t requests_a_second = 0;
  std::uint64_t awake = 0;  // replicas
  std::vector<Led> led{};
  std::vector<Serial> stopped{};  // replicas that have failed
  Version version = 0;            // of the node's atlas; release 0.3 tells none
  std::vector<Unapplied> unapplied{};
};

// router.h
struct Asked {
  // A settled query is linearizable, and sees no command half done.
  enum class Kind : std::uint8_t { command, query, lease_query, local_query, settled_query };
  std::uint64_t id = 0;
  Serial keyspace = 0;
  Kind kind = Kind::command;
  Bytes request{};
};
struct Told {
  std::uint64_t id = 0;
  std::optional<replica::Failure> failure{};
  Bytes result{};
};

using Body = std::variant<Carried, Gossip, Aside, Since, Delta, Dismissed, Call, Called, Propose, Willing,
                          Lull, Lulled, Inquire, Load, Asked, Told>;

struct Envelope {
  std::uint64_t pool = 0;
  Version version = 0;  // of the sender's copy, so that every frame spreads the news
  Body body{};
};

BOOST_DESCRIBE_STRUCT(Carried, (), (from, to, keyspace, frame))
BOOST_DESCRIBE_STRUCT(Gossip, (), (message, sent, echo))
BOOST_DESCRIBE_STRUCT(Aside, (), (message))
BOOST_DESCRIBE_STRUCT(Since, (), (version))
BOOST_DESCRIBE_STRUCT(Dismissed, (), ())
BOOST_DESCRIBE_STRUCT(Call, (), (id, command))
BOOST_DESCRIBE_STRUCT(Called, (), (id, answer, by))
BOOST_DESCRIBE_STRUCT(Propose, (), (pool))
BOOST_DESCRIBE_STRUCT(Willing, (), (pool, objection))
BOOST_DESCRIBE_STRUCT(Lull, (), (from, to, epoch, applied))
BOOST_DESCRIBE_STRUCT(Lulled, (), (from, to, asleep))
BOOST_DESCRIBE_STRUCT(Inquire, (), (id))
BOOST_DESCRIBE_STRUCT(Led, (), (serial, generation, epoch, applied, asleep))
BOOST_DESCRIBE_STRUCT(Unapplied, (), (serial, failure))
BOOST_DESCRIBE_STRUCT(Load, (), (id, requests_a_second, awake, led, stopped, version, unapplied))
BOOST_DESCRIBE_STRUCT(Asked, (), (id, keyspace, kind, request))
BOOST_DESCRIBE_STRUCT(Told, (), (id, failure, result))
BOOST_DESCRIBE_STRUCT(Envelope, (), (pool, version, body))

}  // namespace quorate::cluster
