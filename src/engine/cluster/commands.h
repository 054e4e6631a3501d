// What the directory is asked to change. New alternatives and fields go at the end.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "cluster/atlas.h"

namespace quorate::cluster {

// Of operators.

struct Create {
  Spec spec{};                  // replicas 0: three, or as many as there are nodes
  std::vector<NodeId> avoid{};  // nodes that do not answer
  std::uint64_t bytes = 0;      // as in a row
};
struct Drop {
  Serial serial = 0;
};
struct Amend {
  Serial serial = 0;
  std::optional<std::uint32_t> replicas{};
  std::optional<bool> pinned{};
  std::string protocol{};  // empty: as it is
  std::optional<bool> gateways{};
  std::optional<std::uint64_t> bytes{};
  // Edits of Spec::changes. A key without a value is erased. Every node must have `live_settings_ability`.
  std::map<std::string, std::optional<std::string>> changes{};
};
struct SetDuty {
  NodeId node{};
  Duty duty = Duty::active;
};
struct SetToken {
  std::string token{};
  bool renew = false;  // else one that is there stays
};

// What a new node must show, from the least to the most (policy.h).
enum class Admits : std::uint8_t { certificate, token, nobody };
struct SetPolicy {  // since release 0.4
  std::optional<Admits> admits{};
  std::vector<std::string> allow{};  // as Policy::names has them
  std::vector<std::string> disallow{};
  std::vector<std::string> revoke{};  // as Policy::revoked has them
  std::vector<std::string> unrevoke{};
};

// Of nodes.

struct Found {
  Delta charter{};
};
struct Admit {
  NodeId node{};
  Machine machine{};
  std::vector<NodeId> dead{};  // the new node replaces one of these that has its name or address
};
struct Describe {
  NodeId node{};
  Machine machine{};
};
struct Adopt {  // a keyspace of a file, or its new settings; Report brings its members
  Spec spec{};
  bool pinned = false;  // at first
  bool fixed = false;   // always
};
struct Move {  // one step of placement.h
  Serial serial = 0;
  Version as_of = 0;     // of the row
  NodeId add_at{};       // a node
  NodeId retire{};       // a seat
  bool gateway = false;  // the added seat is one. Else a gateway there gets a vote
  NodeId leads{};        // a seat
  friend bool operator==(const Move&, const Move&) = default;
};
struct Report {  // what a keyspace's log has settled. Each part stays true, so a late report does no harm
  Serial serial = 0;
  std::vector<Seat> seats{};
  std::uint64_t generation = 0;
  std::string runs{};
};
struct Fail {  // this replica has stopped
  Serial serial = 0;
  NodeId seat{};
};

using Change = std::variant<Create, Drop, Amend, SetDuty, SetToken, Found, Admit, Describe, Adopt, Move,
                            Report, Fail, SetPolicy>;

struct Command {
  std::uint64_t request = 0;  // a repetition with the same one gets the first answer; 0: it may run again
  Change change{};
};
struct Answer {
  std::string refusal{};  // empty: it is done
  Version version = 0;    // from which the atlas shows it; 0: the directory has not begun, ask again
};

BOOST_DESCRIBE_STRUCT(Create, (), (spec, avoid, bytes))
BOOST_DESCRIBE_STRUCT(Drop, (), (serial))
BOOST_DESCRIBE_STRUCT(Amend, (), (serial, replicas, pinned, protocol, gateways, bytes, changes))
BOOST_DESCRIBE_STRUCT(SetDuty, (), (node, duty))
BOOST_DESCRIBE_STRUCT(SetToken, (), (token, renew))
BOOST_DESCRIBE_STRUCT(SetPolicy, (), (admits, allow, disallow, revoke, unrevoke))
BOOST_DESCRIBE_STRUCT(Found, (), (charter))
BOOST_DESCRIBE_STRUCT(Admit, (), (node, machine, dead))
BOOST_DESCRIBE_STRUCT(Describe, (), (node, machine))
BOOST_DESCRIBE_STRUCT(Adopt, (), (spec, pinned, fixed))
BOOST_DESCRIBE_STRUCT(Move, (), (serial, as_of, add_at, retire, gateway, leads))
BOOST_DESCRIBE_STRUCT(Report, (), (serial, seats, generation, runs))
BOOST_DESCRIBE_STRUCT(Fail, (), (serial, seat))
BOOST_DESCRIBE_STRUCT(Command, (), (request, change))
BOOST_DESCRIBE_STRUCT(Answer, (), (refusal, version))

}  // namespace quorate::cluster
