// Who is in the ring, and what the ring is to become. A small replicated log holds the original, and every
// member a copy. No request of a client goes through that log.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include <boost/describe.hpp>

#include "core/ids.h"
#include "models/model.h"

namespace quorate::eventual {

inline constexpr std::uint32_t most_copies = 9;

struct Host {
  NodeId id{};
  std::string zone{};
  friend bool operator==(const Host&, const Host&) = default;
};
BOOST_DESCRIBE_STRUCT(Host, (), (id, zone))

struct Layout {
  std::uint32_t copies = 0;  // Dynamo's N
  std::vector<Host> hosts{};
  friend bool operator==(const Layout&, const Layout&) = default;
  [[nodiscard]] const Host* find(NodeId id) const;  // null if it has none such
};
BOOST_DESCRIBE_STRUCT(Layout, (), (copies, hosts))

struct Charter {
  std::uint64_t version = 0;      // 0: as the founders are configured
  Layout current{};               // reads go there; it may name a member that was dropped
  Layout next{};                  // writes go there too
  std::vector<NodeId> members{};  // with those that leave, until they hold nothing
  std::vector<NodeId> former{};   // the latest
  friend bool operator==(const Charter&, const Charter&) = default;

  [[nodiscard]] bool has(NodeId id) const;
  [[nodiscard]] bool had(NodeId id) const;
  [[nodiscard]] bool moving() const { return current != next; }
  [[nodiscard]] bool places(NodeId id) const { return has(id) && (current.find(id) || next.find(id)); }
};
BOOST_DESCRIBE_STRUCT(Charter, (), (version, current, next, members, former))

// Each may be repeated, and may come late. New ones go at the end.
struct Found {
  Charter first{};
};
struct Join {  // or move to another zone
  Host host{};
};
struct Leave {
  NodeId id{};
};
struct Drop {  // it holds nothing any more, or is dead
  NodeId id{};
};
struct SetCopies {
  std::uint32_t copies = 0;
};
struct Arrive {  // the next layout of this version has all data
  std::uint64_t version = 0;
};
using Amendment = std::variant<Found, Join, Leave, Drop, SetCopies, Arrive>;
BOOST_DESCRIBE_STRUCT(Found, (), (first))
BOOST_DESCRIBE_STRUCT(Join, (), (host))
BOOST_DESCRIBE_STRUCT(Leave, (), (id))
BOOST_DESCRIBE_STRUCT(Drop, (), (id))
BOOST_DESCRIBE_STRUCT(SetCopies, (), (copies))
BOOST_DESCRIBE_STRUCT(Arrive, (), (version))

[[nodiscard]] Charter amended(Charter charter, const Amendment& amendment);  // a change has the next version

// Its commands are encoded amendments. Their results, and the answer to any query, are the encoded charter.
[[nodiscard]] std::unique_ptr<models::Model> make_charter_model();

}  // namespace quorate::eventual
