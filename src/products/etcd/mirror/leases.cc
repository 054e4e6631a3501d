#include "etcd/mirror/leases.h"

#include <algorithm>
#include <map>
#include <span>
#include <vector>

namespace quorate::client::mirror {
namespace {

using Renewals = std::map<std::int64_t, Time>;  // when each lease is due next

constexpr std::size_t renewals_at_once = 1000;
constexpr std::int64_t ttl_of_ended_lease = 60;  // the source no longer knows the real one

bool renew_some(Client& client, std::span<const std::int64_t> ids, Renewals& due) {
  auto stream = client.open(rpc::lease_keep_alive);
  if (!stream) return false;
  for (const std::int64_t id : ids) {
    pb::LeaseKeepAliveRequest request;
    request.set_id(id);
    stream->send(request);
  }
  for (std::size_t i = 0; i < ids.size(); ++i) {
    const auto answer = stream->read(Clock::now() + client.options().command_timeout);
    if (!answer) return false;
    due[answer->id()] = Clock::now() + std::chrono::seconds(std::min<std::int64_t>(answer->ttl() / 4, 60));
  }
  return true;
}

bool renew_due(Client& client, Renewals& due) {
  const auto listed = client.call(rpc::lease_leases, pb::LeaseLeasesRequest());
  if (!listed) return false;
  std::erase_if(due, [now = Clock::now()](const auto& each) { return each.second <= now; });
  std::vector<std::int64_t> ids;
  for (const auto& each : listed->leases()) {
    if (!due.contains(each.id())) ids.push_back(each.id());
  }
  for (std::size_t at = 0; at < ids.size(); at += renewals_at_once) {
    if (!renew_some(client, std::span(ids).subspan(at, std::min(renewals_at_once, ids.size() - at)), due))
      return false;
  }
  return true;
}

void keep_alive(const std::stop_token& stop, Options options) {
  Client client(std::move(options));
  for (Renewals due; !stop.stop_requested(); std::this_thread::sleep_for(std::chrono::milliseconds(250))) {
    if (!renew_due(client, due)) client.next_endpoint();
  }
}

}  // namespace

Leases::Leases(Side& source, Side& target, const Options& keeper)
    : source_(source), target_(target), keeper_(keep_alive, keeper) {}

void Leases::need(std::int64_t id) {
  if (id == 0 || !granted_.insert(id).second) return;
  const std::int64_t ttl = source_.lease(id, false).grantedttl();
  pb::LeaseGrantRequest request;
  request.set_id(id);
  request.set_ttl(ttl > 0 ? ttl : ttl_of_ended_lease);
  const auto answer = target_.ask(rpc::lease_grant, request);
  if (!answer && answer.error().message != "etcdserver: lease already exists") target_.fail(answer.error());
}

void Leases::align() {
  // etcd lists leases from the member's own state. A linearizable read brings that up to date.
  (void)source_.head();
  (void)target_.head();
  const auto wanted = source_.leases();
  granted_ = target_.leases();
  std::erase_if(granted_, [&](std::int64_t id) {
    if (wanted.contains(id) || target_.lease(id, true).keys_size() != 0) return false;
    pb::LeaseRevokeRequest request;
    request.set_id(id);
    const auto answer = target_.ask(rpc::lease_revoke, request);
    if (!answer && answer.error().code != Code::not_found) target_.fail(answer.error());
    return true;
  });
  for (const std::int64_t id : wanted) need(id);
}

void Leases::renew() {
  Renewals due;
  if (!renew_due(target_.client(), due)) throw Broken(target_.name() + ": its leases could not be renewed");
}

}  // namespace quorate::client::mirror
