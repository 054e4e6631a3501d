// What nodes tell each other about themselves, apart from any keyspace. New alternatives go at the end.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include <boost/describe.hpp>

#include "core/ids.h"

namespace quorate::runtime {

// The frames have the keyspace id of this name, and releases before 0.4 drop them. A node that reads them
// lists the name among its protocols in the handshake.
inline constexpr const char* node_channel_name = "/node";

// progress.h and progress_check.h
struct ProgressMark {
  std::uint64_t run = 0;    // drawn at random by each start of the node
  std::uint64_t batch = 0;  // the last one that was durable in its log
  std::string tag{};        // only the node itself can make or check it
  friend bool operator==(const ProgressMark&, const ProgressMark&) = default;
};
struct AskLastMark {
  std::vector<std::string> peer_urls{};  // of the sender, for peer_finder.h
};
struct LastMark {
  std::optional<ProgressMark> yours{};
};

// peer_finder.h
struct AskAddresses {
  std::vector<NodeId> of{};
};
struct KnownAddresses {
  std::map<NodeId, std::vector<std::string>> peer_urls{};
};

// features.h
struct Feature {
  std::string name{};      // such as "the model redis", "a pool", or an ability
  std::string keyspace{};  // one that uses it; empty if it belongs to the whole node
};
struct AskFeatures {
  std::uint64_t id = 0;
};
struct FeaturesInUse {
  std::uint64_t id = 0;
  std::vector<Feature> features{};
};

using NodeMessage = std::variant<ProgressMark, AskLastMark, LastMark, AskAddresses, KnownAddresses,
                                 AskFeatures, FeaturesInUse>;
using SendNodeMessage = std::function<void(NodeId to, const NodeMessage& message)>;

BOOST_DESCRIBE_STRUCT(ProgressMark, (), (run, batch, tag))
BOOST_DESCRIBE_STRUCT(AskLastMark, (), (peer_urls))
BOOST_DESCRIBE_STRUCT(LastMark, (), (yours))
BOOST_DESCRIBE_STRUCT(AskAddresses, (), (of))
BOOST_DESCRIBE_STRUCT(KnownAddresses, (), (peer_urls))
BOOST_DESCRIBE_STRUCT(Feature, (), (name, keyspace))
BOOST_DESCRIBE_STRUCT(AskFeatures, (), (id))
BOOST_DESCRIBE_STRUCT(FeaturesInUse, (), (id, features))

}  // namespace quorate::runtime
