// The node of this pod, as its own client. A node without a replica of the first keyspace relays all of it
// but answers_peers().
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "client/client.h"
#include "pod/spec.h"

namespace quorate::cli::pod {

struct Page {
  int status = 503;
  std::string text{};
};

[[nodiscard]] Page own_page(const Spec& spec, const std::string& target);

// False: it has taken the connection, and is silent. Nothing: it was turned away, which tells nothing.
[[nodiscard]] std::optional<bool> answers_peers(const Spec& spec);

// As root, if a password is given and the cluster has users. Throws Failure.
[[nodiscard]] std::unique_ptr<client::Client> own_client(const Spec& spec, const std::string& password);

// Failure::code if the cluster does not take the pod for root.
inline constexpr int locked_out = 78;
[[noreturn]] void fail_with(const client::Status& status);

template <class Rpc>
typename Rpc::Response must(client::Client& cluster, const Rpc& rpc, const typename Rpc::Request& request) {
  auto answer = cluster.call(rpc, request);
  if (!answer) fail_with(answer.error());
  return *std::move(answer);
}

}  // namespace quorate::cli::pod
