// What each kind of command does.
#include <algorithm>
#include <iterator>
#include <utility>

#include "zookeeper/model/configuration.h"
#include "zookeeper/model/implementation.h"
#include "zookeeper/model/paths.h"

namespace quorate::models::znode {

namespace {

constexpr std::size_t endings_per_tick = 1000;  // of sessions, and of nodes

std::string connected(std::int64_t session, std::int32_t timeout) {
  const std::string password = password_of(session);
  return jute::encode(ConnectResponse{.timeout = timeout, .session = session, .password = password});
}

}  // namespace

bool is_command(OpCode type) {
  switch (type) {
    case OpCode::create:
    case OpCode::create2:
    case OpCode::create_container:
    case OpCode::create_ttl:
    case OpCode::delete_node:
    case OpCode::set_data:
    case OpCode::set_acl:
    case OpCode::check:
    case OpCode::multi:
    case OpCode::reconfig:
    case OpCode::close_session: return true;
    default: return false;
  }
}

Error Implementation::check_session(std::int64_t session, Attachment attachment) const {
  if (session == 0) return Error::ok;  // the server itself
  const Session* found = sessions_.find(session);
  if (found == nullptr) return Error::session_expired;
  return found->attachment == attachment ? Error::ok : Error::session_moved;
}

Tree Implementation::tree_at(const storage::Reader& state, std::int64_t time) {
  changes_.clear();
  return {state,
          quotas_,
          hub_.connections() == 0 ? nullptr : &changes_,
          {state_.zxid, time, state_.log_time},
          &namespaces};
}

void Implementation::save(Tree& tree, storage::Transaction& txn) {
  tree.save(state_, quotas_, txn);
  std::move(changes_.begin(), changes_.end(), std::back_inserter(news_));
  changes_.clear();
}

// Each has its zxid, also where nothing comes of it.
Implementation::Answered Implementation::execute(const Request& request, storage::Transaction& txn) {
  const auto type = static_cast<OpCode>(request.type);
  if (!is_command(type)) return {Error::unimplemented, {}};
  ++state_.zxid;
  if (const Error error = check_session(request.session, request.attachment); error != Error::ok)
    return {error, {}};
  if (type == OpCode::close_session) {
    end_session(request.session, request.time, txn);
    return {};
  }
  const Requester who{request.session, request.identities, request.enforce_quota};
  Tree tree = tree_at(txn, request.time);
  Answered answered;
  if (type == OpCode::multi) {
    answered.error = carry_out_multi(request.body.view(), who, tree, answered.body);
    if (answered.error == Error::ok) save(tree, txn);
    // Its parts have their errors in the response.
    if (answered.error != Error::marshalling_error) answered.error = Error::ok;
    return answered;
  }
  if (type == OpCode::reconfig) {
    answered.error = reconfigure(request.body.view(), who, tree, answered.body);
  } else {
    jute::Reader in(request.body.view());
    const auto operation = read_operation(type, in);
    answered.error = operation ? carry_out(*operation, who, tree, answered.body) : Error::marshalling_error;
  }
  if (answered.error == Error::ok) save(tree, txn);
  return answered;
}

// A tree that is not saved leaves no trace.
std::optional<Answer> Implementation::refusal_of(const Request& request) {
  const auto type = static_cast<OpCode>(request.type);
  if (type == OpCode::reconfig || type == OpCode::close_session) return std::nullopt;
  const Requester who{request.session, request.identities, request.enforce_quota};
  Tree tree(*engine_, quotas_, nullptr, {state_.zxid + 1, request.time, state_.log_time});
  std::string response;
  Error error = Error::marshalling_error;
  if (type == OpCode::multi) {
    error = carry_out_multi(request.body.view(), who, tree, response);
  } else if (jute::Reader in(request.body.view()); const auto operation = read_operation(type, in)) {
    error = carry_out(*operation, who, tree, response);
  }
  if (error == Error::ok) return std::nullopt;
  if (type == OpCode::multi && error != Error::marshalling_error)
    return Answer{state_.zxid, Error::ok, Bytes::adopt(std::move(response))};
  return Answer{state_.zxid, error, {}};
}

Implementation::Answered Implementation::execute(const OpenSession& open, storage::Transaction& txn) {
  ++state_.zxid;
  const std::int64_t id = Sessions::new_id(open.server, open.time, state_);
  const std::int32_t timeout = std::max(open.timeout, 1);
  sessions_.set(id, open.attachment, timeout, state_, txn);
  return {Error::ok, connected(id, timeout)};
}

Implementation::Answered Implementation::execute(const MoveSession& move, storage::Transaction& txn) {
  if (sessions_.find(move.session) == nullptr || move.password != password_of(move.session))
    return {Error::session_expired, {}};
  const std::int32_t timeout = std::max(move.timeout, 1);
  sessions_.set(move.session, move.attachment, timeout, state_, txn);
  news_.emplace_back(Ended{.session = move.session, .now_at = move.attachment});
  return {Error::ok, connected(move.session, timeout)};
}

Implementation::Answered Implementation::execute(const Touch& touch, storage::Transaction& txn) {
  for (const std::int64_t id : touch.sessions) {
    const Session* session = sessions_.find(id);
    if (session == nullptr || session->begins_with == state_.ticks + 2) continue;  // or just heard from
    sessions_.set(id, session->attachment, session->timeout, state_, txn);
  }
  return {};
}

Implementation::Answered Implementation::execute(const Tick& tick, storage::Transaction& txn) {
  if (tick.now.shown < Duration::zero()) return {Error::marshalling_error, {}};
  if (!advance(state_, tick, agreed_time_)) return {};
  sessions_.begin(state_, txn);
  for (const std::int64_t id : sessions_.expired(state_.log_time, endings_per_tick)) {
    ++state_.zxid;
    ++applied_.expired_sessions;
    end_session(id, 0, txn);
  }
  remove_due(txn);
  return {};
}

Implementation::Answered Implementation::execute(const Configure& configure, storage::Transaction& txn) {
  const auto node = read_node(txn, config_path);
  if (!node) return {};
  if (node->version == -1 && servers_of(node->data.value_or(Bytes()).view()) == configure.servers) return {};
  ++state_.zxid;
  Tree tree = tree_at(txn, configure.time);
  set_servers(configure.servers, tree);
  save(tree, txn);
  return {};
}

// The first leader fills an empty list. It would make the servers of an old list members again.
void Implementation::forget_nodes(storage::Transaction& txn) {
  const auto node = read_node(txn, config_path);
  if (node && node->size() != 0) execute(Configure{.servers = "", .time = node->mtime}, txn);
}

void Implementation::end_session(std::int64_t session, std::int64_t time, storage::Transaction& txn) {
  std::vector<std::string> paths = ephemerals(session);
  Tree tree = tree_at(txn, time);
  for (const std::string& path : paths) tree.remove(path);
  save(tree, txn);
  sessions_.remove(session, state_, txn);
  news_.emplace_back(Ended{.session = session, .now_at = {}, .ephemerals = std::move(paths)});
}

void Implementation::remove_due(storage::Transaction& txn) {
  std::vector<std::string> paths;
  if (state_.due != 0) {
    scan(txn, table::due, {}, [&](std::string_view key, std::string_view) {
      const bool due = number_of(key) <= static_cast<std::uint64_t>(state_.log_time.count());
      if (due) paths.emplace_back(path_behind_number(key));
      return due && paths.size() < endings_per_tick;
    });
  }
  for (const std::string& path : paths) {
    ++state_.zxid;
    Tree tree = tree_at(txn, 0);
    tree.remove(path);
    save(tree, txn);
  }
}

}  // namespace quorate::models::znode
