#include "zookeeper/workload/znode_chronicle.h"

#include <algorithm>
#include <variant>

#include <fmt/format.h>
#include <xxhash.h>

#include "core/codec.h"
#include "sim/workloads/agreed_tick.h"
#include "zookeeper/workload/znode_workload.h"

namespace quorate::sim {

namespace {

namespace znode = models::znode;

std::uint64_t name_of(const Bytes& command) { return XXH3_64bits(command.data(), command.size()); }

}  // namespace

ZnodeChronicle::ZnodeChronicle() {
  for (const auto& request : znode_planting()) model_.execute(znode::Command(request));
  guards_[znode_access::servers_path] = {0, znode_access::anyone_may(znode::permission::read)};
  record(znode_access::servers_path);
  record_changes();
}

// The reference knows neither identities nor servers. They are added here.
znode::Answer ZnodeChronicle::execute(const znode::Command& command, std::vector<std::int64_t>& ended) {
  if (const auto* wanted = std::get_if<znode::Configure>(&command); wanted && servers_ != wanted->servers) {
    ++model_.tree.zxid;
    set_servers(wanted->servers, wanted->time);
  }
  const auto* request = std::get_if<znode::Request>(&command);
  znode::Answer answer = request != nullptr ? execute(*request) : model_.execute(command, &ended);
  std::erase_if(guards_, [this](const auto& guard) {
    const auto node = model_.tree.nodes.find(guard.first);
    return node == model_.tree.nodes.end() || node->second.stat.czxid != guard.second.czxid;
  });
  return answer;
}

// The reference is told what this client may do, as if anyone might.
znode::Answer ZnodeChronicle::execute(const znode::Request& request) {
  for (const auto& [path, guard] : guards_)
    model_.tree.nodes.at(path).permissions = znode_access::granted(guard.list, request.identities);
  switch (static_cast<znode::OpCode>(request.type)) {
    case znode::OpCode::create:
    case znode::OpCode::set_acl: return set_list(request);
    case znode::OpCode::reconfig: return reconfigure(request);
    default: return model_.execute(znode::Command(request));
  }
}

// A plain create is create2 without the stat in its answer.
znode::Answer ZnodeChronicle::set_list(const znode::Request& request) {
  const bool creates = request.type == static_cast<std::int32_t>(znode::OpCode::create);
  znode::SetAclRequest wanted;
  znode::Request known = request;
  if (creates) {
    wanted.acl = znode::jute::decode<znode::CreateRequest>(request.body.view()).value().acl;
    known.type = static_cast<std::int32_t>(znode::OpCode::create2);
  } else {
    wanted = znode::jute::decode<znode::SetAclRequest>(request.body.view()).value();
  }
  const auto list = znode_access::accepted(wanted.acl, request.identities);
  if (!list) return admit(request, znode::Error::invalid_acl);
  znode::Answer answer = model_.execute(znode::Command(known));
  if (answer.error != znode::Error::ok) return answer;
  const std::string path(
      creates ? znode::jute::decode<znode::Create2Response>(answer.body.view()).value().path : wanted.path);
  guards_[path] = {model_.tree.nodes.at(path).stat.czxid, *list};
  if (creates) answer.body = Bytes::adopt(znode::jute::encode(znode::CreateResponse{path}));
  return answer;
}

znode::Answer ZnodeChronicle::reconfigure(const znode::Request& request) {
  const auto wanted = znode::jute::decode<znode::ReconfigRequest>(request.body.view()).value();
  const auto& node = model_.tree.nodes.at(znode_access::servers_path);
  if (wanted.cur_config_id != -1 && wanted.cur_config_id != node.stat.mzxid)
    return admit(request, znode::Error::bad_version);
  if (wanted.new_members.empty()) return admit(request, znode::Error::bad_arguments);
  if ((node.permissions & znode::permission::write) == 0) return admit(request, znode::Error::no_auth);
  znode::Answer answer = admit(request, znode::Error::ok);
  if (answer.error != znode::Error::ok) return answer;
  set_servers(wanted.new_members, request.time);
  answer.body = Bytes::adopt(
      znode::jute::encode(znode::GetDataResponse{node.data, model_.tree.stat(znode_access::servers_path)}));
  return answer;
}

// The request takes its zxid and changes nothing. An error of its session goes before `error`.
znode::Answer ZnodeChronicle::admit(znode::Request request, znode::Error error) {
  request.type = static_cast<std::int32_t>(znode::OpCode::check);
  request.body = Bytes::adopt(znode::jute::encode(znode::PathAndVersionRequest{"/", -1}));
  znode::Answer answer = model_.execute(znode::Command(std::move(request)));
  if (answer.error == znode::Error::ok) answer.error = error;
  return answer;
}

void ZnodeChronicle::set_servers(std::string_view servers, std::int64_t time) {
  auto& tree = model_.tree;
  auto& node = tree.nodes.at(znode_access::servers_path);
  servers_ = std::string(servers);
  node.data = fmt::format("{}\nversion={:x}", servers, tree.zxid);
  node.stat.version = -1;
  node.stat.mzxid = tree.zxid;
  node.stat.mtime = time;
  tree.changes.push_back({tree.zxid, znode::EventType::node_data_changed, znode_access::servers_path});
}

std::vector<ZnodeChronicle::Ending> ZnodeChronicle::committed(const replica::Command& command, Moment now,
                                                              std::optional<Duration> agreed) {
  auto decoded = codec::decode<znode::Command>(command.body);
  if (!decoded) return {};
  if (agreed && std::holds_alternative<znode::Tick>(*decoded)) {
    const auto counts = agreed_tick(*agreed, last_tick_, model_.ticks);
    if (!counts) return {};
    *decoded = *counts;
  }
  const std::uint64_t ticks = model_.ticks;
  std::vector<std::int64_t> ended;
  const znode::Answer answer = execute(*decoded, ended);
  answers_.try_emplace(name_of(command.body), answer);
  record_changes();
  if (const auto* request = std::get_if<znode::Request>(&*decoded);
      request != nullptr && request->type == static_cast<std::int32_t>(znode::OpCode::set_acl)) {
    if (const auto set = znode::jute::decode<znode::SetAclRequest>(request->body.view()))
      record(std::string(set->path));
  }

  if (const auto* touch = std::get_if<znode::Touch>(&*decoded)) {
    for (const std::int64_t id : touch->sessions) hear(id, now);
  } else if (const auto* tick = std::get_if<znode::Tick>(&*decoded)) {
    if (model_.ticks != ticks) this->tick(*tick, now);
  } else if (!std::holds_alternative<znode::Request>(*decoded)) {
    if (const auto response = znode::jute::decode<znode::ConnectResponse>(answer.body.view()))
      hear(response->session, now);
  }
  std::vector<Ending> endings;
  for (const std::int64_t id : ended) endings.push_back({id, heard_[id].timeout, heard_[id].since});
  return endings;
}

void ZnodeChronicle::hear(std::int64_t session, Moment now) {
  const auto found = model_.sessions.find(session);
  if (found == model_.sessions.end()) return;
  heard_[session] = {.timeout = std::chrono::milliseconds(found->second.timeout), .since = now};
}

void ZnodeChronicle::tick(const znode::Tick& tick, Moment now) {
  const bool same = tick.now.node == last_tick_.node && tick.now.incarnation == last_tick_.incarnation;
  last_tick_ = tick.now;
  constexpr Duration close = 750ms;  // of the second that a tick counts at most
  if (!same || tick.now.node.none() || now - ticked_[1] > close) steady_since_ = now;
  for (const auto& [id, session] : model_.sessions) {
    if (session.ticks == 2) heard_[id].begun = now;
  }
  ticked_[1] = std::exchange(ticked_[0], now);
}

std::vector<ZnodeChronicle::Ending> ZnodeChronicle::overdue(std::int64_t drift_ppm) const {
  std::vector<Ending> overdue;
  for (const auto& [id, session] : model_.sessions) {
    if (!session.expiry) continue;
    const Heard& heard = heard_.at(id);
    const Duration counted = ticked_[1] - std::max(heard.begun, steady_since_);
    if (counted - counted / 1'000'000 * drift_ppm >= heard.timeout)
      overdue.push_back({id, heard.timeout, heard.since});
  }
  return overdue;
}

// A change of its children is one of the node's stat.
void ZnodeChronicle::record_changes() {
  const auto& all = model_.tree.changes;
  for (; recorded_ < all.size(); ++recorded_) {
    const auto& change = all[recorded_];
    if (change.type != znode::EventType::node_children_changed) changes_.push_back(change);
    record(change.path);
  }
}

void ZnodeChronicle::record(const std::string& path) {
  const auto& tree = model_.tree;
  std::optional<Node> node;
  if (const auto found = tree.nodes.find(path); found != tree.nodes.end()) {
    const auto guard = guards_.find(path);
    node =
        Node{tree.stat(path), found->second.data,
             guard != guards_.end() ? guard->second.list : znode_access::anyone_may(znode::permission::all),
             tree.children(path)};
  }
  nodes_[path].emplace_back(tree.zxid, std::move(node));
}

std::vector<std::string> ZnodeChronicle::paths_at(std::int64_t zxid) const {
  std::vector<std::string> paths;
  for (const auto& [path, versions] : nodes_) {
    if (node_at(path, zxid)) paths.push_back(path);
  }
  return paths;
}

std::optional<znode::Answer> ZnodeChronicle::answer_to(const Bytes& command) const {
  const auto found = answers_.find(name_of(command));
  return found == answers_.end() ? std::nullopt : std::optional(found->second);
}

std::optional<ZnodeChronicle::Node> ZnodeChronicle::node_at(const std::string& path,
                                                            std::int64_t zxid) const {
  const auto found = nodes_.find(path);
  if (found == nodes_.end()) return std::nullopt;
  const auto later =
      std::ranges::upper_bound(found->second, zxid, {}, [](const auto& one) { return one.first; });
  return later == found->second.begin() ? std::nullopt : std::prev(later)->second;
}

}  // namespace quorate::sim
