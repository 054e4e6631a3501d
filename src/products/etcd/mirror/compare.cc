#include "etcd/mirror/compare.h"

#include <fmt/format.h>

namespace quorate::client::mirror {
namespace {

constexpr std::size_t most_listed = 20;

const char* difference(const mvccpb::KeyValue& a, const mvccpb::KeyValue& b, bool numbers) {
  if (a.value() != b.value()) return "values";
  if (a.lease() != b.lease()) return "leases";
  const bool same = a.create_revision() == b.create_revision() && a.mod_revision() == b.mod_revision() &&
                    a.version() == b.version();
  return numbers && !same ? "revisions" : nullptr;
}

void describe_role(Side& side, const std::string& name, std::set<std::string>& facts) {
  if (name == "root") return;  // it needs no record, and versions of etcd list it differently
  facts.insert(fmt::format("role {:?}", name));
  pb::AuthRoleGetRequest request;
  request.set_role(name);
  const auto role = side.call(rpc::role_get, request);
  for (const auto& each : role.perm()) {
    facts.insert(fmt::format("permission {} {:?} {:?} of role {:?}",
                             authpb::Permission::Type_Name(each.permtype()), each.key(), each.range_end(),
                             name));
  }
}

std::set<std::string> describe_users(Side& side) {
  std::set<std::string> facts;
  // etcd 3.4 has no AuthStatus, but it tells a login without a name whether authentication is enabled.
  const auto login = side.ask(rpc::authenticate);
  if (login || login.error().message != "etcdserver: authentication is not enabled")
    facts.insert("authentication enabled");
  const auto users = side.call(rpc::user_list);
  for (const auto& name : users.users()) {
    facts.insert(fmt::format("user {:?}", name));
    pb::AuthUserGetRequest request;
    request.set_name(name);
    const auto user = side.call(rpc::user_get, request);
    for (const auto& role : user.roles()) facts.insert(fmt::format("role {:?} of user {:?}", role, name));
  }
  const auto roles = side.call(rpc::role_list);
  for (const auto& name : roles.roles()) describe_role(side, name, facts);
  return facts;
}

}  // namespace

void Differences::add(const std::string& what) {
  if (++count <= most_listed) first += "\n  " + what;
}

std::string Differences::text() const {
  return count <= most_listed ? first : fmt::format("{}\n  and {} more", first, count - most_listed);
}

void compare_keys(Moment a, Moment b, bool numbers, Differences& found) {
  Records left(a.side, a.revision);
  Records right(b.side, b.revision);
  const auto only_in = [&found](const Side& side, Records& records) {
    found.add(fmt::format("key {:?}: only in {}", records.get()->key(), side.name()));
    records.next();
  };
  while (left.get() != nullptr && right.get() != nullptr) {
    const int order = left.get()->key().compare(right.get()->key());
    if (order < 0) only_in(a.side, left);
    if (order > 0) only_in(b.side, right);
    if (order != 0) continue;
    if (const char* what = difference(*left.get(), *right.get(), numbers))
      found.add(fmt::format("key {:?}: the {} differ", left.get()->key(), what));
    left.next();
    right.next();
  }
  while (left.get() != nullptr) only_in(a.side, left);
  while (right.get() != nullptr) only_in(b.side, right);
}

void compare_users(Side& a, Side& b, Differences& found) {
  auto others = describe_users(b);
  for (const auto& fact : describe_users(a)) {
    if (others.erase(fact) == 0) found.add(fact + ": only in " + a.name());
  }
  for (const auto& fact : others) found.add(fact + ": only in " + b.name());
}

}  // namespace quorate::client::mirror
