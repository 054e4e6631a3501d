#include "etcd/api/callers.h"

#include "etcd/api/metadata.h"
#include "http/grpc.h"

namespace quorate::api::etcd {

Callers::Callers(Backend& backend, UserSettings settings)
    : backend_(backend), settings_(std::move(settings)), tokens_(nullptr, settings_.token_ttl) {
  backend_.model().observe_users(this);
}

std::expected<Callers::Caller, Status> Callers::of(const http::Call& call) {
  if (!users().enabled()) return Caller{};
  if (const auto token = token_of(call); !token.empty()) {
    const auto* owner = tokens_.find(token);
    if (owner == nullptr) return std::unexpected(fault::invalid_auth_token);
    return Caller{owner->user, owner->revision != 0 ? owner->revision : users().revision()};
  }
  // A browser shows its certificate for any page that asks, and no page can ask for gRPC. A gateway in
  // front of this node shows its own for any client, and says that it is a gateway.
  if (settings_.by_certificate && http::grpc::is_grpc(call.header("content-type")) &&
      call.header("grpcgateway-accept").empty())
    return Caller{call.certificate_name(), users().revision()};
  return Caller{};
}

Status Callers::admit(const http::Call& call, Needs needs) {
  if (!users().enabled()) return {};
  if (needs == Needs::nothing) return {};
  const auto who = of(call);
  if (!who) return who.error();
  return status_of(
      users().permits(*who, needs == Needs::root ? models::etcd::Need::root : models::etcd::Need::user));
}

bool Callers::awaits(const http::Call& call) {
  if (!users().enabled()) return false;
  const auto token = token_of(call);
  return !token.empty() && tokens_.may_come(token);
}

}  // namespace quorate::api::etcd
