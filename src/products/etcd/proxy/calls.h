// The proxy's methods that take more than one call of the client, and what they share.
#pragma once

#include <memory>

#include "etcd/api/core.h"
#include "etcd/api/metadata.h"
#include "etcd/api/router.h"
#include "etcd/proxy/client/client.h"

namespace quorate::proxy {

using api::etcd::Core;
using api::etcd::Router;
using http::CallPtr;
using http::Message;

void add_watch(Router& router, Client& cluster);
void add_concurrency(Router& router, Client& cluster);
void add_streams(Router& router, Client& cluster);  // keep-alives, ranges, snapshots, health

// The headers of a call that the nodes need.
[[nodiscard]] inline Metadata metadata_of(const http::Call& call) {
  Metadata metadata = with_token(std::string(api::etcd::token_of(call)));
  if (api::etcd::requires_leader(call)) metadata.emplace_back("hasleader", "true");
  return metadata;
}

// A callback for a call's stream. It does nothing once the call has ended, and it ends the call on an error.
template <class Then>
[[nodiscard]] auto while_open(http::Call& call, Then then) {
  return [call = CallPtr(&call), then = std::move(then)](auto outcome) {
    if (!call->open()) return;
    if (!outcome) return call->finish(std::move(outcome.error()));
    then(std::move(*outcome));
  };
}

}  // namespace quorate::proxy
