// How a new node asks to join, and what it is told. Both sides prove that they know the pool's token, and
// neither sends it. From then on the node is known by its key, so a token that is renewed locks nobody out.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>

#include "cluster/atlas.h"

namespace quorate::cluster {

struct Application {
  Machine machine{};
  std::string nonce{};  // the answer is good for this one alone
};
BOOST_DESCRIBE_STRUCT(Application, (), (machine, nonce))

struct Verdict {
  enum class Kind : std::uint8_t { wait, refused, admitted };
  Kind kind = Kind::wait;
  std::string words{};  // why not, or not yet
  ClusterId cluster{};
  std::string cluster_name{};
  Delta seed{};
};
BOOST_DESCRIBE_STRUCT(Verdict, (), (kind, words, cluster, cluster_name, seed))

// A node that joins again with the same key is the same node.
[[nodiscard]] NodeId id_of_key(const std::string& key);
// The head and some nodes, for Config::seed. The rest comes from those nodes.
[[nodiscard]] Delta seed_for(const Atlas& atlas, NodeId newcomer);

// With an empty token nothing is proven: then certificates must have done that.
[[nodiscard]] std::string seal(const Application& application, const std::string& token);
[[nodiscard]] std::string seal(const Verdict& verdict, const std::string& nonce, const std::string& token);

template <class T>
struct Unsealed {
  T content;
  bool proven = false;  // its sender knows the token
  bool claims = false;  // to know one
};
// Nothing for bytes that are not of this kind.
[[nodiscard]] std::optional<Unsealed<Application>> unseal_application(const std::string& bytes,
                                                                      const std::string& token);
[[nodiscard]] std::optional<Unsealed<Verdict>> unseal_verdict(const std::string& bytes,
                                                              const std::string& nonce,
                                                              const std::string& token);

}  // namespace quorate::cluster
