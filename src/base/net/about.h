// The question "who are you?". Anybody who can reach a node's port for peers may ask it, with net::ask().
//
// The answer is an Invite with the node's cluster, its own id in `you`, and an encoded About in `answer`.
// Releases before 0.4 refuse the question, or give an Invite without a cluster.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include <boost/describe.hpp>

#include "core/codec.h"
#include "net/frame.h"

namespace quorate::net {

inline constexpr const char* about_question = "who are you?";

struct About {
  std::uint64_t cluster_name_hash = 0;
  bool pooled = false;
  std::vector<std::string> peer_urls{};  // where the node is reached today
};
BOOST_DESCRIBE_STRUCT(About, (), (cluster_name_hash, pooled, peer_urls))

// A PeersHandler that also derives from this class answers the question.
class AboutSource {
 public:
  virtual ~AboutSource() = default;
  [[nodiscard]] virtual About about() const = 0;
};

[[nodiscard]] inline std::optional<About> about_in(const std::expected<Invite, std::string>& invite) {
  if (!invite || invite->cluster.none()) return std::nullopt;
  const auto about = codec::decode<About>(Bytes::copy(invite->answer));
  return about ? std::optional(*about) : std::nullopt;
}

}  // namespace quorate::net
