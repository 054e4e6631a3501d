// Requests that change nothing but who watches.
#include <algorithm>
#include <utility>

#include "zookeeper/model/acl.h"
#include "zookeeper/model/implementation.h"
#include "zookeeper/model/paths.h"

namespace quorate::models::znode {

namespace {

// The record that a body is, handed to `answer`; what it returns is the error.
template <class Record, class Answer>
Error with(std::string_view body, Answer answer) {
  const auto record = jute::decode<Record>(body);
  return record ? answer(*record) : Error::marshalling_error;
}

// Who may read a list, but not change it, does not see others' hashes.
void hide_hashes(std::vector<Acl>& list) {
  for (Acl& entry : list) {
    auto& [scheme, id] = entry.identity;
    if (scheme == "digest") id = id.substr(0, id.find(':')) + ":x";
  }
}

WhoAmIResponse names_of(const std::vector<Identity>& identities) {
  WhoAmIResponse response;
  for (const auto& [scheme, id] : identities)
    response.client_info.push_back({scheme, scheme == "digest" ? id.substr(0, id.find(':')) : id});
  return response;
}

}  // namespace

Bytes Implementation::read(ConnectionId connection, OpCode type, std::string_view body) {
  const Answered answered =
      read({connection, hub_.session(connection), hub_.identities(connection)}, type, body);
  return make_answer(state_.zxid, answered.error, answered.body);
}

Implementation::Answered Implementation::read(const Reader& who, OpCode type, std::string_view body) {
  Answered answered;
  auto& [error, response] = answered;
  const auto of_path = [&](auto answer) {
    return with<PathRequest>(body, [&](const PathRequest& request) { return answer(named(request.path)); });
  };
  const auto watching = [&](auto answer) { return with<PathAndWatchRequest>(body, answer); };
  switch (type) {
    case OpCode::exists:
      error = watching([&](const auto& request) { return exists(who, request, response); });
      break;
    case OpCode::get_data:
      error = watching([&](const auto& request) { return get_data(who, request, response); });
      break;
    case OpCode::get_children:
    case OpCode::get_children2:
      error = watching([&](const auto& request) {
        return get_children(who, request, type == OpCode::get_children2, response);
      });
      break;
    case OpCode::get_acl:
      error = of_path([&](std::string_view path) { return get_acl(who, path, response); });
      break;
    case OpCode::get_all_children_number:
      error = of_path([&](std::string_view path) { return count_children(who, path, response); });
      break;
    case OpCode::get_ephemerals:
      error =
          of_path([&](std::string_view prefix) { return get_ephemerals(who, prefix, response), Error::ok; });
      break;
    case OpCode::sync:
      error = with<PathRequest>(body,
                                [&](const auto& same) { return jute::encode_to(response, same), Error::ok; });
      break;
    case OpCode::who_am_i: jute::encode_to(response, names_of(who.identities)); break;
    case OpCode::multi_read: error = read_many(who, body, response); break;
    case OpCode::add_watch:
      error =
          with<AddWatchRequest>(body, [&](const auto& request) { return add_watch(who, request, response); });
      break;
    case OpCode::check_watches:
    case OpCode::remove_watches:
      error = with<WatchesRequest>(body, [&](const auto& request) {
        return look_for_watches(who, request, type == OpCode::remove_watches);
      });
      break;
    case OpCode::set_watches:
      error = with<SetWatchesRequest>(body, [&](const SetWatchesRequest& old) {
        set_watches(who, {old.relative_zxid, old.data_watches, old.exist_watches, old.child_watches, {}, {}});
        return Error::ok;
      });
      break;
    case OpCode::set_watches2:
      error = with<SetWatches2Request>(
          body, [&](const auto& request) { return set_watches(who, request), Error::ok; });
      break;
    default: error = Error::unimplemented;
  }
  return answered;
}

// Of the path as it was asked for, which may be another name of the root.
void Implementation::watch(const Reader& who, const PathAndWatchRequest& request, std::uint8_t way) {
  if (request.watch && who.connection != 0) hub_.add(who.connection, request.path, way);
}

// Anybody may ask whether there is a node. One that is not there can be waited for.
Error Implementation::exists(const Reader& who, const PathAndWatchRequest& request, std::string& response) {
  const std::string_view path = named(request.path);
  if (path.find('\0') != std::string_view::npos) return Error::bad_arguments;
  watch(who, request, watch::data);
  const auto node = read_node(*engine_, path);
  if (!node) return Error::no_node;
  if (who.connection != 0) namespaces.read(path, 0);
  jute::encode_to(response, StatResponse{stat_of(*node, read_family(*engine_, path, *node))});
  return Error::ok;
}

Error Implementation::get_data(const Reader& who, const PathAndWatchRequest& request, std::string& response) {
  const std::string_view path = named(request.path);
  const auto node = read_node(*engine_, path);
  if (!node) return Error::no_node;
  if (!allows(node->acl, permission::read, who.identities)) return Error::no_auth;
  watch(who, request, watch::data);
  const std::string_view data = !node->data         ? std::string_view()
                                : node->size() == 0 ? ""
                                                    : node->data->view();
  if (who.connection != 0) namespaces.read(path, data.size());
  jute::encode_to(response, GetDataResponse{data, stat_of(*node, read_family(*engine_, path, *node))});
  return Error::ok;
}

Error Implementation::get_children(const Reader& who, const PathAndWatchRequest& request, bool with_stat,
                                   std::string& response) {
  const std::string_view path = named(request.path);
  const auto node = read_node(*engine_, path);
  if (!node) return Error::no_node;
  if (!allows(node->acl, permission::read, who.identities)) return Error::no_auth;
  watch(who, request, watch::children);
  const Family family = read_family(*engine_, path, *node);
  jute::Writer out(response);
  out.int32(static_cast<std::int32_t>(family.children));
  std::uint64_t names = 0;
  if (family.children != 0) {
    const std::string front = child_key(path, {});
    scan(*engine_, table::children, front, [&](std::string_view key, std::string_view) {
      out.text(key.substr(front.size()));
      names += characters(key.substr(front.size()));
      return true;
    });
  }
  if (who.connection != 0) namespaces.read(path, names);
  if (with_stat) jute::write(out, stat_of(*node, family));
  return Error::ok;
}

Error Implementation::get_acl(const Reader& who, std::string_view path, std::string& response) const {
  const auto node = read_node(*engine_, path);
  if (!node) return Error::no_node;
  if (!allows(node->acl, permission::read | permission::admin, who.identities)) return Error::no_auth;
  std::vector<Acl> list = load_acl(node->acl);
  if (!allows(node->acl, permission::admin, who.identities)) hide_hashes(list);
  jute::encode_to(response,
                  GetAclResponse{std::move(list), stat_of(*node, read_family(*engine_, path, *node))});
  return Error::ok;
}

Error Implementation::count_children(const Reader& who, std::string_view path, std::string& response) const {
  const auto node = read_node(*engine_, path);
  if (!node) return Error::no_node;
  if (!allows(node->acl, permission::read, who.identities)) return Error::no_auth;
  std::int32_t below = 0;
  const auto one_more = [&](std::string_view, std::string_view) { return ++below, true; };
  if (path == root_path) {
    below = static_cast<std::int32_t>(state_.nodes) - 1;
  } else {
    scan(*engine_, table::children, child_key(path, {}), one_more);
    scan(*engine_, table::children, std::string(path) + '/', one_more);
  }
  jute::encode_to(response, GetAllChildrenNumberResponse{below});
  return Error::ok;
}

std::vector<std::string> Implementation::ephemerals(std::int64_t session) const {
  std::vector<std::string> paths;
  scan(*engine_, table::ephemerals, number_key(static_cast<std::uint64_t>(session)),
       [&](std::string_view key, std::string_view) {
         paths.emplace_back(path_behind_number(key));
         return true;
       });
  return paths;
}

void Implementation::get_ephemerals(const Reader& who, std::string_view prefix, std::string& response) const {
  std::vector<std::string> paths = ephemerals(who.session);
  std::erase_if(paths, [&](const std::string& path) { return !path.starts_with(prefix); });
  jute::encode_to(response, GetChildrenResponse{{paths.begin(), paths.end()}});
}

// Each with its own error.
Error Implementation::read_many(const Reader& who, std::string_view body, std::string& response) {
  // A request of a megabyte can name a node of a megabyte 60,000 times.
  constexpr std::size_t largest_response = 32U << 20U;
  jute::Reader in(body);
  while (true) {
    if (response.size() > largest_response) return Error::marshalling_error;
    MultiHeader header;
    jute::read(in, header);
    if (!in.ok()) return Error::marshalling_error;
    if (header.done) break;
    const bool known = header.type == OpCode::get_data || header.type == OpCode::get_children;
    PathAndWatchRequest request;
    jute::read(in, request);
    if (!known || !in.ok()) return Error::marshalling_error;
    std::string one;
    const Error error = header.type == OpCode::get_data ? get_data(who, request, one)
                                                        : get_children(who, request, false, one);
    const OpCode told = error == Error::ok ? header.type : OpCode::error;
    jute::encode_to(response, MultiHeader{told, false, static_cast<std::int32_t>(error)});
    error == Error::ok ? void(response.append(one)) : jute::encode_to(response, ErrorResponse{error});
  }
  jute::encode_to(response, MultiHeader{OpCode::error, true, -1});
  return Error::ok;
}

}  // namespace quorate::models::znode
