#include "zookeeper/model/operation.h"

#include <cinttypes>
#include <utility>

#include <fmt/format.h>

#include "zookeeper/model/acl.h"
#include "zookeeper/model/paths.h"

namespace quorate::models::znode {

namespace {

std::optional<Bytes> stored_data(std::string_view data) {
  if (data.data() == nullptr) return std::nullopt;
  return Bytes::copy(data);
}

bool version_fits(std::int32_t wanted, std::int32_t version) { return wanted == -1 || wanted == version; }

// Never -1, which as a wanted version is any.
std::int32_t next_version(std::int32_t version) {
  const auto next = static_cast<std::int32_t>(static_cast<std::uint32_t>(version) + 1);
  return next == -1 ? 0 : next;
}

struct Mode {
  bool ephemeral = false;
  bool sequential = false;
  bool with_ttl = false;
};

std::optional<Mode> mode_of(std::int32_t flags) {
  switch (static_cast<CreateMode>(flags)) {
    case CreateMode::persistent:
    case CreateMode::container: return Mode{};
    case CreateMode::ephemeral: return Mode{.ephemeral = true};
    case CreateMode::persistent_sequential: return Mode{.sequential = true};
    case CreateMode::ephemeral_sequential: return Mode{.ephemeral = true, .sequential = true};
    case CreateMode::persistent_with_ttl: return Mode{.with_ttl = true};
    case CreateMode::persistent_sequential_with_ttl: return Mode{.sequential = true, .with_ttl = true};
  }
  return std::nullopt;
}

std::int64_t owner_of(OpCode type, const Mode& mode, const CreateTtlRequest& request, std::int64_t session) {
  if (type == OpCode::create_container) return container_owner;
  if (mode.with_ttl) return ttl_owner(request.ttl);
  return mode.ephemeral ? session : 0;
}

// What counts there must be readable by whoever counts.
bool is_bad_quota(std::string_view path, std::string_view data) {
  const bool counts = !quota_subject(path, limits_name).empty() || !quota_subject(path, stats_name).empty();
  return counts && !QuotaText::parse(data);
}

// A path that can not be the parent's and a name's together is refused before anything is looked up.
bool has_parent(std::string_view path) {
  return path.find('/') != std::string_view::npos && path.find('\0') == std::string_view::npos;
}

Error create(OpCode type, const CreateTtlRequest& request, const Requester& who, Tree& tree,
             std::string& response) {
  const auto mode = mode_of(request.flags);
  if (!mode || mode->with_ttl != (request.ttl >= 0)) return Error::bad_arguments;
  if (mode->with_ttl && (request.ttl == 0 || request.ttl > longest_ttl)) return Error::bad_arguments;
  if (mode->ephemeral && who.session == 0) return Error::session_expired;
  if (!has_parent(request.path)) return Error::bad_arguments;
  auto acl = accept_acl(request.acl, who.identities);
  if (!acl) return Error::invalid_acl;
  const Draft::Item& parent = tree.at(parent_of(request.path));
  if (!parent.node) return Error::no_node;
  if (!allows(parent.node->acl, permission::create, who.identities)) return Error::no_auth;
  std::string path(request.path);
  if (mode->sequential) path += fmt::format("{:010}", parent.family.created);
  if (!is_path(path)) return Error::bad_arguments;
  if (tree.at(path).node) return Error::node_exists;
  if (kind_of(parent.node->owner) == NodeKind::ephemeral) return Error::no_children_for_ephemerals;
  if (is_bad_quota(path, request.data)) return Error::bad_arguments;
  if (who.enforce_quota && tree.exceeds_quota(path, 1, static_cast<std::int64_t>(request.data.size())))
    return Error::quota_exceeded;
  const Stat stat = tree.create(path, stored_data(request.data), std::move(*acl),
                                owner_of(type, *mode, request, who.session));
  type == OpCode::create ? jute::encode_to(response, CreateResponse{path})
                         : jute::encode_to(response, Create2Response{path, stat});
  return Error::ok;
}

Error remove(const PathAndVersionRequest& request, const Requester& who, Tree& tree) {
  if (!has_parent(request.path) || is_system_path(request.path)) return Error::bad_arguments;
  const Draft::Item& parent = tree.at(parent_of(request.path));
  if (!parent.node) return Error::no_node;
  if (!allows(parent.node->acl, permission::remove, who.identities)) return Error::no_auth;
  const Draft::Item& item = tree.at(request.path);
  if (!item.node) return Error::no_node;
  if (!version_fits(request.version, item.node->version)) return Error::bad_version;
  if (item.family.children != 0) return Error::not_empty;
  tree.remove(request.path);
  return Error::ok;
}

Error check(const PathAndVersionRequest& request, const Requester& who, Tree& tree) {
  if (!is_path(request.path)) return Error::bad_arguments;
  const Draft::Item& item = tree.at(request.path);
  if (!item.node) return Error::no_node;
  if (!allows(item.node->acl, permission::read, who.identities)) return Error::no_auth;
  return version_fits(request.version, item.node->version) ? Error::ok : Error::bad_version;
}

Error set_data(const SetDataRequest& request, const Requester& who, Tree& tree, std::string& response) {
  if (!is_path(request.path)) return Error::bad_arguments;
  const Draft::Item& item = tree.at(request.path);
  if (!item.node) return Error::no_node;
  if (!allows(item.node->acl, permission::write, who.identities)) return Error::no_auth;
  if (is_bad_quota(request.path, request.data)) return Error::bad_arguments;
  const auto more =
      static_cast<std::int64_t>(request.data.size()) - static_cast<std::int64_t>(item.node->size());
  if (who.enforce_quota && tree.exceeds_quota(request.path, 0, more)) return Error::quota_exceeded;
  if (!version_fits(request.version, item.node->version)) return Error::bad_version;
  const Stat stat = tree.set_data(request.path, stored_data(request.data), next_version(item.node->version));
  jute::encode_to(response, StatResponse{stat});
  return Error::ok;
}

Error set_acl(const SetAclRequest& request, const Requester& who, Tree& tree, std::string& response) {
  if (!is_path(request.path)) return Error::bad_arguments;
  auto acl = accept_acl(request.acl, who.identities);
  if (!acl) return Error::invalid_acl;
  const Draft::Item& item = tree.at(request.path);
  if (!item.node) return Error::no_node;
  if (!allows(item.node->acl, permission::admin, who.identities)) return Error::no_auth;
  if (!version_fits(request.version, item.node->aversion)) return Error::bad_version;
  const Stat stat = tree.set_acl(request.path, std::move(*acl), next_version(item.node->aversion));
  jute::encode_to(response, StatResponse{stat});
  return Error::ok;
}

template <class T>
std::optional<Operation> operation(OpCode type, jute::Reader& in) {
  T request{};
  jute::read(in, request);
  if (!in.ok() || request.path.data() == nullptr) return std::nullopt;
  return Operation{type, std::move(request)};
}

}  // namespace

std::optional<Operation> read_operation(OpCode type, jute::Reader& in) {
  switch (type) {
    case OpCode::create:
    case OpCode::create2:
    case OpCode::create_container: {
      CreateRequest request;
      jute::read(in, request);
      if (!in.ok() || request.path.data() == nullptr) return std::nullopt;
      return Operation{
          type, CreateTtlRequest{request.path, request.data, std::move(request.acl), request.flags, -1}};
    }
    case OpCode::create_ttl: return operation<CreateTtlRequest>(type, in);
    case OpCode::delete_node:
    case OpCode::check: return operation<PathAndVersionRequest>(type, in);
    case OpCode::set_data: return operation<SetDataRequest>(type, in);
    case OpCode::set_acl: return operation<SetAclRequest>(type, in);
    default: return std::nullopt;
  }
}

Error carry_out(const Operation& operation, const Requester& who, Tree& tree, std::string& response) {
  if (const auto* request = std::get_if<CreateTtlRequest>(&operation.request))
    return create(operation.type, *request, who, tree, response);
  if (const auto* request = std::get_if<SetDataRequest>(&operation.request))
    return set_data(*request, who, tree, response);
  if (const auto* request = std::get_if<SetAclRequest>(&operation.request))
    return set_acl(*request, who, tree, response);
  const auto& request = std::get<PathAndVersionRequest>(operation.request);
  return operation.type == OpCode::check ? check(request, who, tree) : remove(request, who, tree);
}

}  // namespace quorate::models::znode
