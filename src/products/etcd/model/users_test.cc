// Users and roles: how they change, and what nobody can do without the right to, by whatever way.
#include "etcd/model/users.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "etcd/model/permits.h"
#include "etcd/model/test_support.h"

namespace quorate::models::etcd::test {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

// A store with users, who act by name.
class UsersTest : public testing::Test {
 protected:
  Error add_user(const std::string& name) {
    pb::AuthUserAddRequest request;
    request.set_name(name);
    request.set_hashedpassword("hash of " + name);
    return as("root", Op::user_add, request);
  }
  Error add_role(const std::string& name) {
    pb::AuthRoleAddRequest request;
    request.set_name(name);
    return as("root", Op::role_add, request);
  }
  Error grant(const std::string& user, const std::string& role) {
    pb::AuthUserGrantRoleRequest request;
    request.set_user(user);
    request.set_role(role);
    return as("root", Op::user_grant_role, request);
  }
  Error revoke(const std::string& user, const std::string& role) {
    pb::AuthUserRevokeRoleRequest request;
    request.set_name(user);
    request.set_role(role);
    return as("root", Op::user_revoke_role, request);
  }
  Error permit(const std::string& role, authpb::Permission::Type type, const std::string& key,
               const std::string& end = "") {
    pb::AuthRoleGrantPermissionRequest request;
    request.set_name(role);
    request.mutable_perm()->set_permtype(type);
    request.mutable_perm()->set_key(key);
    request.mutable_perm()->set_range_end(end);
    return as("root", Op::role_grant_permission, request);
  }
  Error forbid(const std::string& role, const std::string& key, const std::string& end = "") {
    pb::AuthRoleRevokePermissionRequest request;
    request.set_role(role);
    request.set_key(key);
    request.set_range_end(end);
    return as("root", Op::role_revoke_permission, request);
  }
  Error enable() { return as("root", Op::auth_enable, pb::AuthEnableRequest()); }
  Error disable() { return as("root", Op::auth_disable, pb::AuthDisableRequest()); }

  // root, and ann, who may read and write what begins with "a/", and read "b".
  void begin() {
    ASSERT_EQ(add_user("root"), Error::none);
    ASSERT_EQ(grant("root", "root"), Error::none);
    ASSERT_EQ(add_user("ann"), Error::none);
    ASSERT_EQ(add_role("a"), Error::none);
    ASSERT_EQ(permit("a", authpb::Permission::READWRITE, "a/", "a0"), Error::none);
    ASSERT_EQ(permit("a", authpb::Permission::READ, "b"), Error::none);
    ASSERT_EQ(grant("ann", "a"), Error::none);
    ASSERT_EQ(enable(), Error::none);
  }

  [[nodiscard]] Caller caller(std::string_view user) {
    return {.user = user, .revision = users().revision()};
  }
  template <class Request>
  Error as(std::string_view user, Op op, const Request& request) {
    return store.apply(on_behalf(caller(user), encoded(op, request))).error;
  }
  Error put(std::string_view user, const std::string& key, std::int64_t lease = 0, bool prev_kv = false) {
    pb::PutRequest request;
    request.set_key(key);
    request.set_lease(lease);
    request.set_prev_kv(prev_kv);
    return as(user, Op::put, request);
  }
  template <class Request>
  Error lease(std::string_view user, Op op, std::int64_t id) {
    Request request;
    request.set_id(id);
    return as(user, op, request);
  }
  Error may(std::string_view user, Need need, std::string_view key, std::string_view end = {}) {
    return users().permits(caller(user), need, key, end);
  }
  const Users& users() { return store.model().users(); }

  Replica store;
};

TEST_F(UsersTest, ChangeAsInEtcd) {
  EXPECT_EQ(enable(), Error::root_user_missing);
  EXPECT_EQ(add_user(""), Error::user_empty);
  EXPECT_EQ(add_user("root"), Error::none);
  EXPECT_EQ(add_user("root"), Error::user_exists);
  EXPECT_EQ(enable(), Error::root_role_missing);
  EXPECT_EQ(grant("nobody", "root"), Error::user_not_found);
  EXPECT_EQ(grant("root", "nothing"), Error::role_not_found);
  EXPECT_EQ(grant("root", "root"), Error::none) << "a role that there always is";
  const auto revision = users().revision();
  EXPECT_EQ(grant("root", "root"), Error::none);
  EXPECT_EQ(users().revision(), revision) << "nothing changed";
  EXPECT_EQ(add_role(""), Error::role_empty);
  EXPECT_EQ(add_role("r"), Error::none);
  EXPECT_EQ(add_role("r"), Error::role_exists);
  EXPECT_EQ(as("root", Op::role_grant_permission, pb::AuthRoleGrantPermissionRequest()),
            Error::permission_not_given);
  EXPECT_EQ(permit("s", authpb::Permission::READ, "k"), Error::role_not_found);
  EXPECT_EQ(permit("r", authpb::Permission::READ, "k"), Error::none);
  EXPECT_EQ(permit("r", authpb::Permission::WRITE, "k"), Error::none);
  EXPECT_EQ(users().role("r")->keypermission_size(), 1) << "the same range anew";
  EXPECT_EQ(forbid("r", "k", "l"), Error::permission_not_granted);
  EXPECT_EQ(forbid("r", "k"), Error::none);
  EXPECT_EQ(revoke("root", "r"), Error::role_not_granted);
  EXPECT_EQ(users().revision(), revision + 4);
  EXPECT_EQ(enable(), Error::none);
  EXPECT_EQ(users().revision(), revision + 4);
  EXPECT_EQ(revoke("root", "root"), Error::invalid_auth_management);
  pb::AuthUserDeleteRequest leave;
  leave.set_name("root");
  EXPECT_EQ(as("root", Op::user_delete, leave), Error::invalid_auth_management);
  EXPECT_EQ(disable(), Error::none);
  EXPECT_EQ(disable(), Error::none);
  EXPECT_EQ(users().revision(), revision + 5);
  EXPECT_EQ(as("", Op::user_delete, leave), Error::none);
  EXPECT_THAT(users().user_names(), IsEmpty());
  EXPECT_EQ(store.model().revision(), 1) << "of the keys nothing has changed";
}

TEST_F(UsersTest, ARoleThatGoesIsTakenFromAll) {
  begin();
  EXPECT_EQ(may("ann", Need::write, "a/1"), Error::none);
  pb::AuthRoleDeleteRequest request;
  request.set_role("a");
  EXPECT_EQ(as("ann", Op::role_delete, request), Error::permission_denied);
  EXPECT_EQ(as("root", Op::role_delete, request), Error::none);
  EXPECT_THAT(users().user("ann")->roles(), IsEmpty());
  EXPECT_EQ(may("ann", Need::write, "a/1"), Error::permission_denied);
}

TEST_F(UsersTest, PermissionsAreOnKeysAndRanges) {
  begin();
  EXPECT_EQ(may("ann", Need::read, "a/"), Error::none);
  EXPECT_EQ(may("ann", Need::write, "a/x", "a/z"), Error::none);
  EXPECT_EQ(may("ann", Need::read, "a/", "a0"), Error::none);
  EXPECT_EQ(may("ann", Need::read, "a/", "a1"), Error::permission_denied);
  EXPECT_EQ(may("ann", Need::read, "a"), Error::permission_denied);
  EXPECT_EQ(may("ann", Need::read, "a/", all), Error::permission_denied);
  EXPECT_EQ(may("ann", Need::read, "b"), Error::none);
  EXPECT_EQ(may("ann", Need::write, "b"), Error::permission_denied);
  EXPECT_EQ(may("ann", Need::read, "b", all), Error::permission_denied) << "one key, not all from there on";
  EXPECT_EQ(may("ann", Need::read, "b", "b"), Error::none) << "an empty range";
  EXPECT_EQ(may("ann", Need::read, "b", std::string("b\0", 2)), Error::none);
  EXPECT_EQ(may("ann", Need::read, "b", std::string("b\0\0", 3)), Error::permission_denied);
  EXPECT_EQ(permit("a", authpb::Permission::READ, "a0", "b"), Error::none);
  EXPECT_EQ(may("ann", Need::read, "a/", std::string("b\0", 2)), Error::none) << "three that touch";
  EXPECT_EQ(permit("a", authpb::Permission::READ, "c", all), Error::none);
  EXPECT_EQ(may("ann", Need::read, "d", all), Error::none);
  EXPECT_EQ(may("ann", Need::read, "b", all), Error::permission_denied);
  EXPECT_EQ(permit("a", authpb::Permission::READ, "", all), Error::invalid_auth_management);
  EXPECT_EQ(permit("a", authpb::Permission::READ, "d", "c"), Error::invalid_auth_management);
  EXPECT_EQ(permit("a", authpb::Permission::READ, all, all), Error::none);
  EXPECT_EQ(may("ann", Need::read, all, all), Error::none);
  EXPECT_EQ(may("ann", Need::write, "c"), Error::permission_denied);
  EXPECT_EQ(may("root", Need::write, "c", all), Error::none);
}

TEST_F(UsersTest, WhoSaysNothingOrIsOutOfDateIsRefused) {
  store.put("k", "v");
  begin();
  EXPECT_EQ(store.put("k", "w").error, Error::user_empty) << "as before users were in force";
  EXPECT_EQ(store.compact(2).error, Error::user_empty);
  EXPECT_EQ(store.grant(1, 60).error, Error::user_empty);
  EXPECT_EQ(put("eve", "a/1"), Error::permission_denied);
  const auto old = caller("ann");
  EXPECT_EQ(add_user("joe"), Error::none);
  const auto request = encoded(Op::put, [] {
    pb::PutRequest put;
    put.set_key("a/1");
    return put;
  }());
  EXPECT_EQ(store.apply(on_behalf(old, request)).error, Error::auth_old_revision);
  EXPECT_EQ(put("ann", "a/1"), Error::none);
  EXPECT_EQ(disable(), Error::none);
  EXPECT_EQ(store.put("k", "w").error, Error::none);
}

// The rights to a put are also those to what it tells and to whom it ties the key.
TEST_F(UsersTest, WritesAreJudgedWhole) {
  begin();
  EXPECT_EQ(permit("a", authpb::Permission::WRITE, "w"), Error::none);
  EXPECT_EQ(put("ann", "w"), Error::none);
  EXPECT_EQ(put("ann", "w", 0, true), Error::permission_denied);
  EXPECT_EQ(put("ann", "b"), Error::permission_denied);
  pb::DeleteRangeRequest del;
  del.set_key("w");
  EXPECT_EQ(as("ann", Op::delete_range, del), Error::none);
  del.set_prev_kv(true);
  EXPECT_EQ(as("ann", Op::delete_range, del), Error::permission_denied);
  del.set_prev_kv(false);
  del.set_range_end(all);
  EXPECT_EQ(as("ann", Op::delete_range, del), Error::permission_denied);
}

// CVE-2026-33343 and GHSA-x35m-3gp4-4fh5 were in etcd's transactions.
TEST_F(UsersTest, NoTransactionHidesWhatItDoes) {
  begin();
  EXPECT_EQ(put("root", "secret"), Error::none);
  std::vector<pb::TxnRequest> forbidden(7);
  forbidden[0].add_success()->mutable_request_put()->set_key("secret");
  forbidden[1].add_failure()->mutable_request_range()->set_key("secret");
  forbidden[2].add_success()->mutable_request_delete_range()->set_key("secret");
  forbidden[3].add_compare()->set_key("secret");
  auto* put_with = forbidden[4].add_success()->mutable_request_put();
  put_with->set_key("w");
  put_with->set_prev_kv(true);
  EXPECT_EQ(permit("a", authpb::Permission::WRITE, "w"), Error::none);
  auto* from = forbidden[5].add_compare();
  from->set_key("b");
  from->set_range_end(all);
  EXPECT_EQ(lease<pb::LeaseGrantRequest>("root", Op::lease_grant, 7), Error::none);
  EXPECT_EQ(put("root", "secret", 7), Error::none);
  auto* tied = forbidden[6].add_success()->mutable_request_put();
  tied->set_key("a/1");
  tied->set_lease(7);
  for (std::size_t i = 0; i < forbidden.size(); ++i) {
    pb::TxnRequest txn = forbidden[i];
    for (int depth = 0; depth < 4; ++depth) {
      EXPECT_EQ(as("ann", Op::txn, txn), Error::permission_denied) << i << " at depth " << depth;
      EXPECT_EQ(permits(users(), caller("ann"), txn, store.engine()), Error::permission_denied);
      pb::TxnRequest outer;
      outer.add_success()->mutable_request_range()->set_key("b");
      *(depth % 2 == 0 ? outer.add_success() : outer.add_failure())->mutable_request_txn() = txn;
      txn = outer;
    }
    EXPECT_EQ(as("root", Op::txn, txn), Error::none);
  }
  pb::TxnRequest own;
  own.add_compare()->set_key("b");
  own.add_success()->mutable_request_txn()->add_success()->mutable_request_put()->set_key("a/1");
  EXPECT_EQ(as("ann", Op::txn, own), Error::none);
}

TEST_F(UsersTest, ALeaseBelongsToWhoMayWriteAllItsKeys) {
  begin();
  EXPECT_EQ(lease<pb::LeaseGrantRequest>("ann", Op::lease_grant, 7), Error::none);
  for (int i = 0; i < 3; ++i) EXPECT_EQ(put("ann", "a/" + std::to_string(i), 7), Error::none);
  EXPECT_EQ(lease<pb::LeaseKeepAliveRequest>("ann", Op::lease_keep_alive, 7), Error::none);
  EXPECT_EQ(put("root", "a/9", 7), Error::none);
  EXPECT_EQ(put("ann", "a/3", 7), Error::none) << "it is one that ann may write";
  EXPECT_EQ(put("root", "secret", 7), Error::none);
  EXPECT_EQ(put("ann", "a/4", 7), Error::permission_denied) << "although the last one was right";
  EXPECT_EQ(lease<pb::LeaseKeepAliveRequest>("ann", Op::lease_keep_alive, 7), Error::permission_denied);
  EXPECT_EQ(lease<pb::LeaseRevokeRequest>("ann", Op::lease_revoke, 7), Error::permission_denied);
  pb::LeaseTimeToLiveRequest ask;
  ask.set_id(7);
  EXPECT_EQ(permits(users(), caller("ann"), ask, store.engine()), Error::none);
  ask.set_keys(true);
  EXPECT_EQ(permits(users(), caller("ann"), ask, store.engine()), Error::permission_denied);
  EXPECT_EQ(permits(users(), caller("root"), ask, store.engine()), Error::none);
  EXPECT_EQ(put("root", "secret"), Error::none) << "without the lease";
  EXPECT_EQ(permits(users(), caller("ann"), ask, store.engine()), Error::none);
  EXPECT_EQ(lease<pb::LeaseRevokeRequest>("ann", Op::lease_revoke, 7), Error::none);
}

// Where a permitted interval ends, the next key may begin.
TEST_F(UsersTest, NoKeyOfALeaseIsPassedOver) {
  begin();
  EXPECT_EQ(lease<pb::LeaseGrantRequest>("root", Op::lease_grant, 7), Error::none);
  EXPECT_EQ(put("root", "a/1", 7), Error::none);
  EXPECT_EQ(put("root", "a0", 7), Error::none);
  EXPECT_EQ(put("ann", "a/2", 7), Error::permission_denied);
  EXPECT_EQ(permit("a", authpb::Permission::WRITE, "a0"), Error::none);
  EXPECT_EQ(put("ann", "a/2", 7), Error::none);
  EXPECT_EQ(put("root", "z", 7), Error::none);
  EXPECT_EQ(put("ann", "a/2", 7), Error::permission_denied);
}

TEST_F(UsersTest, WhatIsOfTheClusterIsForRoot) {
  begin();
  EXPECT_EQ(put("root", "k"), Error::none);
  pb::CompactionRequest compact;
  compact.set_revision(2);
  EXPECT_EQ(as("ann", Op::compact, compact), Error::permission_denied);
  EXPECT_EQ(as("root", Op::compact, compact), Error::none);
  pb::AlarmRequest alarm;
  EXPECT_EQ(as("ann", Op::alarm, alarm), Error::none);
  EXPECT_EQ(as("", Op::alarm, alarm), Error::user_empty);
  alarm.set_action(pb::AlarmRequest::ACTIVATE);
  alarm.set_alarm(pb::NOSPACE);
  EXPECT_EQ(as("ann", Op::alarm, alarm), Error::permission_denied);
  EXPECT_EQ(store.apply(own(users(), encoded(Op::alarm, alarm))).error, Error::none) << "a member's own";
  EXPECT_EQ(as("ann", Op::auth_disable, pb::AuthDisableRequest()), Error::permission_denied)
      << "whatever alarm there is";
  pb::DeleteRangeRequest del;
  del.set_key("k");
  EXPECT_EQ(as("ann", Op::delete_range, del), Error::permission_denied);
  EXPECT_EQ(store.apply(*store.model().diverged(NodeId(3))).error, Error::none);
  EXPECT_EQ(disable(), Error::none);
}

struct Told : UsersObserver {
  void logged_in(const Login& login) override { events.push_back(login.user + " in"); }
  void logged_out(const std::string& user) override { events.push_back(user + " out"); }
  void users_changed() override { events.emplace_back("changed"); }
  std::vector<std::string> take() { return std::exchange(events, {}); }
  std::vector<std::string> events;
};

TEST_F(UsersTest, LoginsAreToldAndNotKept) {
  Told told;
  store.model().observe_users(&told);
  const auto log_in = [&](const std::string& user, std::uint64_t revision) {
    const Login login{user, Bytes::copy("hash"), 1, revision};
    return store.apply(command(Op::login, codec::encode(login).view())).error;
  };
  EXPECT_EQ(log_in("ann", 1), Error::auth_not_enabled);
  begin();
  told.take();
  const Bytes before = store.model().digest();
  EXPECT_EQ(log_in("ann", users().revision()), Error::none);
  EXPECT_THAT(told.take(), ElementsAre("ann in"));
  EXPECT_EQ(store.model().digest(), before);
  EXPECT_EQ(log_in("ann", users().revision() - 1), Error::auth_old_revision);
  EXPECT_EQ(log_in("eve", users().revision()), Error::authentication_failed);
  pb::AuthUserChangePasswordRequest change;
  change.set_name("ann");
  change.set_hashedpassword("another");
  EXPECT_EQ(as("root", Op::user_change_password, change), Error::none);
  EXPECT_THAT(told.take(), ElementsAre("ann out", "changed"));
  EXPECT_EQ(disable(), Error::none);
  EXPECT_THAT(told.take(), ElementsAre(" out", "changed"));
}

TEST_F(UsersTest, AreInTheStateOnceThereAreAny) {
  Replica without;
  EXPECT_EQ(store.model().digest(), without.model().digest());
  EXPECT_THAT(store.model().relies_on(), IsEmpty());
  EXPECT_EQ(disable(), Error::none);
  EXPECT_EQ(enable(), Error::root_user_missing);
  EXPECT_EQ(store.model().digest(), without.model().digest()) << "which release 0.1 would come to, too";
  begin();
  EXPECT_THAT(store.model().relies_on(), ElementsAre("users"));
  const Bytes digest = store.model().digest();
  EXPECT_NE(digest, without.model().digest());
  EXPECT_TRUE(store.model().begin_audit()());
  store.reopen();
  EXPECT_EQ(store.model().digest(), digest);
  EXPECT_TRUE(users().enabled());
  EXPECT_EQ(put("ann", "a/1"), Error::none);
  EXPECT_EQ(put("ann", "c"), Error::permission_denied);
  EXPECT_EQ(users().user("ann")->password(), "hash of ann");
  EXPECT_TRUE(store.model().begin_audit()());
  for (const char* row : {"auth", "userann", "rolea"}) {
    Replica spoiled;
    const auto source = store.engine().snapshot();
    for (const auto table : {table::current, table::history, table::versions, table::meta}) {
      const auto cursor = source->cursor(table);
      for (cursor->seek({}); cursor->valid(); cursor->next()) {
        if (cursor->key() != row) spoiled.engine().put(table, cursor->key(), Bytes::copy(cursor->value()));
      }
    }
    spoiled.reopen();
    EXPECT_FALSE(spoiled.model().begin_audit()()) << row;
  }
}

TEST(Callers, StandInFrontOfACommand) {
  const Bytes plain = command(Op::put, "request");
  EXPECT_EQ(on_behalf({}, plain), plain);
  const Bytes whole = on_behalf({.user = "ann", .revision = 300}, plain);
  std::string_view view = whole.view();
  Caller caller;
  ASSERT_TRUE(take_caller(view, caller));
  EXPECT_EQ(caller.user, "ann");
  EXPECT_EQ(caller.revision, 300U);
  EXPECT_FALSE(caller.node);
  EXPECT_EQ(view, plain.view());
  Replica store;
  for (std::size_t size = 0; size < whole.size(); ++size)
    EXPECT_NE(store.apply(Bytes::copy(whole.view().substr(0, size))).error, Error::none) << size;
  EXPECT_EQ(store.apply(on_behalf({.user = "ann"}, whole)).error, Error::malformed) << "two of them";
}

}  // namespace
}  // namespace quorate::models::etcd::test
