// Sessions, and prepared queries, which may end with them.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "consul/model/writer.h"

namespace quorate::models::consul {
namespace {

constexpr Duration longest_lock_delay = 60s;
constexpr Duration longest_session_ttl = 24h;

bool has_rights_of_its_own(const Query& query) { return !query.name.empty() || query.is_template; }

}  // namespace

void Writer::run(CreateSession& create) {
  Session& session = create.session;
  if (session.id.empty() || session.id != lower(session.id) || session.id.contains('\0') ||
      store_.directory.sessions.contains(session.id) || session.ttl < 0s || session.ttl > longest_session_ttl)
    refuse("the session's id or TTL is not valid", Fault::malformed);
  require(writes_node(Resource::session, session.node));
  const Host& host = host_named(session.node);
  for (const Names* ids : {&session.node_checks, &session.service_checks}) {
    for (const std::string& id : *ids) {
      const Check* check = host.check(id);
      if (check == nullptr) refuse(fmt::format("Missing check '{}' registration", id));
      if (check->status == Status::critical) refuse(fmt::format("Check '{}' is in critical state", id));
    }
  }
  session.index = after<Session>(nullptr);
  store_.put(Row::session, session.id, session);
  if (session.ttl > 0s) store_.start(Due::session, session.id, 2 * session.ttl);
}

const Session& Writer::session_to_renew(const RenewSession& renew) const {
  const Session* session = find(store_.directory.sessions, renew.id);
  if (session == nullptr) refuse(fmt::format("Session id '{}' not found", renew.id), Fault::not_found);
  require(may_->writes(Resource::session, session->node));
  return *session;
}

void Writer::run(const RenewSession& renew) {
  const Session& session = session_to_renew(renew);
  if (session.ttl > 0s) store_.start(Due::session, session.id, 2 * session.ttl);
  result_.records.emplace_back(session);
}

void Writer::end_session(const std::string& id) {
  const Session* session = find(store_.directory.sessions, id);
  if (session == nullptr) return;
  for (const std::string& key : store_.locks_of(id)) {
    if (auto entry = store_.entry(key); entry && !session->deletes) {
      entry->session.clear();
      entry->index.modify = store_.now();
      store_.put_entry(std::move(*entry), id);
    } else {
      store_.erase_entry(key, id);
    }
    if (session->lock_delay > 0s)
      store_.start(Due::lock_delay, key, std::min(session->lock_delay, longest_lock_delay));
  }
  for (const std::string& query : paired_with(store_.directory.queries_of_sessions, id))
    store_.erase(Row::query, query);
  store_.stop(Due::session, id);
  store_.erase(Row::session, id);
}

void Writer::end_sessions(const Directory::Pairs& of, const std::string& owner) {
  for (const std::string& id : paired_with(of, owner)) end_session(id);
}

void Writer::require_settable(const SetQuery& set) const {
  const Query& query = set.query;
  const Directory& directory = store_.directory;
  const Query* before = find(directory.queries, query.id);
  if (has_rights_of_its_own(query)) require(may_->writes(Resource::query, query.name));
  if (set.create && (before != nullptr || query.id.empty()))
    refuse("the query's id is not new", Fault::malformed);
  if (!set.create && before == nullptr)
    refuse(fmt::format("Cannot modify non-existent prepared query: '{}'", query.id));
  if (before != nullptr && has_rights_of_its_own(*before))
    require(may_->writes(Resource::query, before->name));
  // Anybody may make one without a name, so it must end some day.
  if (!has_rights_of_its_own(query) && query.session.empty())
    refuse("Invalid prepared query: Must be bound to a session");
  const std::string* namesake = find(directory.query_names, lower(query.name));
  if (has_rights_of_its_own(query) && namesake != nullptr && *namesake != query.id) {
    refuse(query.name.empty() ? "a query template with an empty name already exists"
                              : fmt::format("name '{}' aliases an existing query name", query.name));
  }
  if (directory.queries.contains(lower(query.name)))
    refuse(fmt::format("name '{}' aliases an existing query ID", query.name));
  if (!query.session.empty() && !directory.sessions.contains(query.session))
    refuse(fmt::format("invalid session \"{}\"", query.session));
}

void Writer::run(SetQuery& set) {
  require_settable(set);
  Query& query = set.query;
  query.index = after(find(store_.directory.queries, query.id));
  store_.put(Row::query, query.id, query);
}

void Writer::require_removable_query(const std::string& id) const {
  const Query* query = find(store_.directory.queries, id);
  if (query == nullptr) refuse(fmt::format("Cannot modify non-existent prepared query: '{}'", id));
  if (has_rights_of_its_own(*query)) require(may_->writes(Resource::query, query->name));
}

void Writer::remove_query(const std::string& id) {
  require_removable_query(id);
  store_.erase(Row::query, id);
}

}  // namespace quorate::models::consul
