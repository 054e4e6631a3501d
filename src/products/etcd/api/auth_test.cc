// Users, roles and tokens as clients see them; and that no method and no route lets anybody around them.
#include "etcd/api/auth.h"

#include <filesystem>
#include <fstream>
#include <map>
#include <memory>

#include <google/protobuf/util/json_util.h>

#include "api/proto/election.pb.h"
#include "api/proto/health.pb.h"
#include "api/proto/lock.pb.h"
#include "api/proto/signed.pb.h"
#include "etcd/api/testing/api_server.h"
#include "etcd/model/signed_batch.h"
#include "storage/transaction.h"

namespace quorate::api::etcd::testing {
namespace {

namespace election_pb = v3electionpb;
using ::testing::HasSubstr;
using ::testing::Not;
using Headers = Http2Client::Headers;

Settings cheap_passwords() {
  Settings settings;
  settings.users.password_cost = least_password_cost;
  return settings;
}

class AuthApi : public ApiTest {
 protected:
  explicit AuthApi(Settings settings = cheap_passwords()) : ApiTest(std::move(settings)) {}

  void add_user(const std::string& name, const Headers& as = {}) {
    pb::AuthUserAddRequest request;
    request.set_name(name);
    request.set_password(name + "'s");
    call<pb::AuthUserAddResponse>("etcdserverpb.Auth/UserAdd", request, as);
  }
  void grant(const std::string& user, const std::string& role, const Headers& as = {}) {
    pb::AuthUserGrantRoleRequest request;
    request.set_user(user);
    request.set_role(role);
    call<pb::AuthUserGrantRoleResponse>("etcdserverpb.Auth/UserGrantRole", request, as);
  }
  void revoke(const std::string& user, const std::string& role, const Headers& as = {}) {
    pb::AuthUserRevokeRoleRequest request;
    request.set_name(user);
    request.set_role(role);
    call<pb::AuthUserRevokeRoleResponse>("etcdserverpb.Auth/UserRevokeRole", request, as);
  }
  void permit(const std::string& role, const std::string& key, const std::string& end,
              const Headers& as = {}) {
    pb::AuthRoleGrantPermissionRequest request;
    request.set_name(role);
    request.mutable_perm()->set_permtype(authpb::Permission::READWRITE);
    request.mutable_perm()->set_key(key);
    request.mutable_perm()->set_range_end(end);
    call<pb::AuthRoleGrantPermissionResponse>("etcdserverpb.Auth/RoleGrantPermission", request, as);
  }
  std::string authenticate(const std::string& user, const std::string& password) {
    pb::AuthenticateRequest request;
    request.set_name(user);
    request.set_password(password);
    return failure("etcdserverpb.Auth/Authenticate", request);
  }
  Headers log_in(const std::string& user) {
    pb::AuthenticateRequest request;
    request.set_name(user);
    request.set_password(user + "'s");
    return {{"token", call<pb::AuthenticateResponse>("etcdserverpb.Auth/Authenticate", request).token()}};
  }
  // root, ann without any role, bob who may do as he likes below "b/", and a secret with a lease.
  void begin() {
    for (const char* name : {"root", "ann", "bob"}) add_user(name);
    grant("root", "root");
    pb::AuthRoleAddRequest role;
    role.set_name("b");
    call<pb::AuthRoleAddResponse>("etcdserverpb.Auth/RoleAdd", role);
    permit("b", "b/", "b0");
    grant("bob", "b");
    pb::LeaseGrantRequest lease;
    lease.set_id(7);
    lease.set_ttl(600);
    call<pb::LeaseGrantResponse>("etcdserverpb.Lease/LeaseGrant", lease);
    put("secret", "hidden", 7);
    call<pb::AuthEnableResponse>("etcdserverpb.Auth/AuthEnable", pb::AuthEnableRequest());
    root = log_in("root");
  }
  std::string put_as(const Headers& headers, const std::string& key) {
    pb::PutRequest request;
    request.set_key(key);
    return failure("etcdserverpb.KV/Put", request, headers);
  }
  // The status or the first message, of a call or a stream.
  std::string first_answer(const std::string& method, const google::protobuf::MessageLite& request,
                           const Headers& as) {
    const auto stream = client.call(method, request.SerializeAsString(), as);
    client.until([&] { return client.response(stream).closed || !client.response(stream).body.empty(); });
    return client.response(stream).grpc_message() + client.response(stream).body;
  }
  std::int32_t watch(const std::string& key, const std::string& end, const Headers& headers) {
    const std::int32_t stream = client.open_call("/etcdserverpb.Watch/Watch", headers);
    pb::WatchRequest request;
    request.mutable_create_request()->set_key(key);
    request.mutable_create_request()->set_range_end(end);
    client.send_message(stream, request.SerializeAsString());
    return stream;
  }

  Headers root;
};

TEST_F(AuthApi, TokensTellWhoCalls) {
  EXPECT_EQ(authenticate("ann", "x"), "9: etcdserver: authentication is not enabled");
  begin();
  EXPECT_EQ(authenticate("ann", "x"), "3: etcdserver: authentication failed, invalid user ID or password");
  EXPECT_EQ(authenticate("nobody", "x"), "3: etcdserver: authentication failed, invalid user ID or password");
  EXPECT_EQ(put_as({}, "b/1"), "3: etcdserver: user name is empty");
  EXPECT_EQ(put_as({{"token", "nonsense"}}, "b/1"), "16: etcdserver: invalid auth token");
  const auto bob = log_in("bob");
  EXPECT_EQ(put_as(bob, "b/1"), "0: ");
  EXPECT_EQ(put_as(bob, "c"), "7: etcdserver: permission denied");
  EXPECT_EQ(put_as({{"authorization", bob[0].second}}, "b/1"), "0: ");
  pb::AuthUserChangePasswordRequest change;
  change.set_name("bob");
  change.set_password("another");
  EXPECT_EQ(failure("etcdserverpb.Auth/UserChangePassword", change, bob), "7: etcdserver: permission denied");
  call<pb::AuthUserChangePasswordResponse>("etcdserverpb.Auth/UserChangePassword", change, root);
  EXPECT_EQ(put_as(bob, "b/1"), "16: etcdserver: invalid auth token") << "with the password went its tokens";
  EXPECT_EQ(authenticate("bob", "another"), "0: ");
  call<pb::AuthDisableResponse>("etcdserverpb.Auth/AuthDisable", pb::AuthDisableRequest(), root);
  EXPECT_EQ(put_as({}, "c"), "0: ");
  EXPECT_EQ(put_as(root, "c"), "0: ") << "a token that nobody asks for";
}

TEST_F(AuthApi, AnUnknownPermissionIsRefused) {
  begin();
  pb::AuthRoleGrantPermissionRequest request;
  request.set_name("b");
  request.mutable_perm()->set_key("secret");
  request.mutable_perm()->set_permtype(static_cast<authpb::Permission::Type>(3));
  EXPECT_EQ(failure("etcdserverpb.Auth/RoleGrantPermission", request, root),
            "3: quorate: 3 is not a known permType");
  EXPECT_EQ(put_as(log_in("bob"), "secret"), "7: etcdserver: permission denied");
}

TEST_F(AuthApi, AHashThatFitsNoPasswordIsRefused) {
  begin();
  pb::AuthUserChangePasswordRequest change;
  change.set_name("bob");
  // Not in base64; the base64 of "text"; that of a hash with the cost 31.
  for (const char* hash :
       {"$2a$10$XajjQvNhvvRt5GSeFk1xFeyqRrsxkhBkUiQeg0dt.wU1qD4aFDcga",
        "dGV4dA==", "JDJhJDMxJFhhampRdk5odnZSdDVHU2VGazF4RmV5cVJyc3hraEJrVWlRZWcwZHQud1UxcUQ0YUZEY2dh"}) {
    change.set_hashedpassword(hash);
    EXPECT_THAT(failure("etcdserverpb.Auth/UserChangePassword", change, root),
                HasSubstr("3: quorate: hashedPassword must be"));
  }
  EXPECT_EQ(authenticate("bob", "bob's"), "0: ");
}

TEST_F(AuthApi, UsersAndRolesCanBeSeen) {
  begin();
  pb::AuthUserGetRequest user;
  user.set_name("bob");
  const auto bob = log_in("bob");
  EXPECT_EQ(call<pb::AuthUserGetResponse>("etcdserverpb.Auth/UserGet", user, bob).roles(0), "b");
  EXPECT_EQ(call<pb::AuthUserGetResponse>("etcdserverpb.Auth/UserGet", user, root).roles(0), "b");
  EXPECT_EQ(failure("etcdserverpb.Auth/UserGet", user, log_in("ann")), "7: etcdserver: permission denied");
  pb::AuthRoleGetRequest role;
  role.set_role("b");
  const auto got = call<pb::AuthRoleGetResponse>("etcdserverpb.Auth/RoleGet", role, bob);
  ASSERT_EQ(got.perm_size(), 1);
  EXPECT_EQ(got.perm(0).range_end(), "b0");
  role.set_role("c");
  EXPECT_EQ(failure("etcdserverpb.Auth/RoleGet", role, root), "9: etcdserver: role name not found");
  EXPECT_EQ(call<pb::AuthUserListResponse>("etcdserverpb.Auth/UserList", pb::AuthUserListRequest(), root)
                .users_size(),
            3);
  EXPECT_EQ(
      call<pb::AuthRoleListResponse>("etcdserverpb.Auth/RoleList", pb::AuthRoleListRequest(), root).roles(0),
      "b");
  EXPECT_TRUE(
      call<pb::AuthStatusResponse>("etcdserverpb.Auth/AuthStatus", pb::AuthStatusRequest()).enabled());
}

// A member that lags is shown a token before its log tells of it.
TEST_F(AuthApi, ATokenMayComeBeforeItsLogin) {
  begin();
  const std::string token = Tokens::make();
  server.node.learns = [&](Membership&) {
    const models::etcd::Login login{"bob", Tokens::hash(token), Tokens::wall_clock(),
                                    server.node.model().users().revision()};
    storage::Transaction txn(server.node.engine());
    server.node.model().apply(models::etcd::command(models::etcd::Op::login, codec::encode(login).view()),
                              txn);
    server.node.model().committed(Index(1'000));
  };
  EXPECT_EQ(put_as({{"token", token}}, "b/1"), "0: ");
  const auto stream = watch("b/", "b0", {{"token", "never given"}});
  EXPECT_THAT(this->stream<pb::WatchResponse>(stream, 1)[0].cancel_reason(),
              "rpc error: code = Unauthenticated desc = etcdserver: invalid auth token");
}

TEST_F(AuthApi, AWatchIsOfWhatOneMayRead) {
  begin();
  const auto bob = log_in("bob");
  const auto refused = [&](const std::string& key, const std::string& end) {
    return stream<pb::WatchResponse>(watch(key, end, bob), 1)[0].cancel_reason();
  };
  const std::string denied = "rpc error: code = PermissionDenied desc = etcdserver: permission denied";
  EXPECT_EQ(refused("secret", ""), denied);
  EXPECT_EQ(refused("b/1", std::string(1, '\0')), denied) << "from there on (GHSA-xg4h-6gfc-h4m8)";
  EXPECT_EQ(refused("", ""), denied);
  EXPECT_EQ(refused("b/", "b0"), "");
}

TEST_F(AuthApi, AWatchEndsWithTheRightToIt) {
  const auto early = watch("secret", "", {});
  stream<pb::WatchResponse>(early, 1);
  begin();
  EXPECT_EQ(stream<pb::WatchResponse>(early, 3)[2].cancel_reason(),
            "rpc error: code = InvalidArgument desc = etcdserver: user name is empty")
      << "nobody's, from before users were in force; it was told of the put, as created";
  const auto bob = log_in("bob");
  const auto open = watch("b/", "b0", bob);
  EXPECT_EQ(put_as(root, "b/1"), "0: ");
  EXPECT_EQ(stream<pb::WatchResponse>(open, 2)[1].events_size(), 1);
  revoke("bob", "b", root);
  EXPECT_EQ(put_as(root, "b/2"), "0: ");
  const auto told = stream<pb::WatchResponse>(open, 3);
  EXPECT_TRUE(told[2].canceled());
  EXPECT_EQ(told[2].events_size(), 0);
  grant("bob", "b", root);
  EXPECT_EQ(put_as(root, "b/3"), "0: ");
  EXPECT_EQ(client.response(open).messages().size(), 3U) << "it does not come back";
}

struct Asked {
  std::unique_ptr<google::protobuf::Message> request;
  enum Who { user, nobody, root_alone } may;  // who may at least
};

// What ann, who has no role, must not get; or may, as everybody.
std::map<std::string, Asked> everything() {
  std::map<std::string, Asked> all;
  const auto ask = [&](const std::string& method, auto request, Asked::Who may = Asked::root_alone) {
    all["/" + method] = {std::make_unique<decltype(request)>(std::move(request)), may};
  };
  const auto with = [](auto request, const auto& fill) {
    fill(request);
    return request;
  };
  const auto secret = [&](auto request) { return with(request, [](auto& r) { r.set_key("secret"); }); };
  const auto lease = [&](auto request) { return with(request, [](auto& r) { r.set_id(7); }); };
  const auto named = [&](auto request) { return with(request, [](auto& r) { r.set_name("secret"); }); };
  const auto contest = [&](auto request) { return with(named(request), [](auto& r) { r.set_lease(7); }); };
  const std::string kv = "etcdserverpb.KV/", leases = "etcdserverpb.Lease/",
                    members = "etcdserverpb.Cluster/", care = "etcdserverpb.Maintenance/",
                    auth = "etcdserverpb.Auth/", election = "v3electionpb.Election/";
  ask(kv + "Range", secret(pb::RangeRequest()));
  ask(kv + "RangeStream", secret(pb::RangeRequest()));
  ask(kv + "Put", secret(pb::PutRequest()));
  ask(kv + "DeleteRange", secret(pb::DeleteRangeRequest()));
  ask(kv + "Txn", with(pb::TxnRequest(), [](auto& r) {
        r.add_success()->mutable_request_txn()->add_failure()->mutable_request_range()->set_key("secret");
      }));
  ask(kv + "Compact", with(pb::CompactionRequest(), [](auto& r) { r.set_revision(2); }));
  ask(leases + "LeaseGrant", with(pb::LeaseGrantRequest(), [](auto& r) { r.set_ttl(5); }), Asked::user);
  ask(leases + "LeaseRevoke", lease(pb::LeaseRevokeRequest()));
  ask(leases + "LeaseKeepAlive", lease(pb::LeaseKeepAliveRequest()));
  ask(leases + "LeaseTimeToLive",
      with(lease(pb::LeaseTimeToLiveRequest()), [](auto& r) { r.set_keys(true); }));
  ask(leases + "LeaseLeases", pb::LeaseLeasesRequest());
  ask("etcdserverpb.Watch/Watch",
      with(pb::WatchRequest(), [](auto& r) { r.mutable_create_request()->set_key("secret"); }));
  ask(members + "MemberAdd",
      with(pb::MemberAddRequest(), [](auto& r) { r.add_peerurls("http://127.0.0.1:7009"); }));
  ask(members + "MemberRemove", with(pb::MemberRemoveRequest(), [](auto& r) { r.set_id(3); }));
  ask(members + "MemberUpdate", with(pb::MemberUpdateRequest(), [](auto& r) { r.set_id(3); }));
  ask(members + "MemberPromote", with(pb::MemberPromoteRequest(), [](auto& r) { r.set_id(3); }));
  ask(members + "MemberList", pb::MemberListRequest(), Asked::user);
  ask(care + "Alarm", with(pb::AlarmRequest(), [](auto& r) {
        r.set_action(pb::AlarmRequest::ACTIVATE);
        r.set_alarm(pb::NOSPACE);
      }));
  ask(care + "Status", pb::StatusRequest(), Asked::nobody);
  ask(care + "Defragment", pb::DefragmentRequest());
  ask(care + "Hash", pb::HashRequest());
  ask(care + "HashKV", pb::HashKVRequest());
  ask(care + "Snapshot", pb::SnapshotRequest());
  ask(care + "MoveLeader", with(pb::MoveLeaderRequest(), [](auto& r) { r.set_targetid(2); }));
  ask(care + "Downgrade", pb::DowngradeRequest());
  ask(auth + "AuthEnable", pb::AuthEnableRequest());
  ask(auth + "AuthDisable", pb::AuthDisableRequest());
  ask(auth + "AuthStatus", pb::AuthStatusRequest(), Asked::nobody);
  ask(auth + "Authenticate",
      with(pb::AuthenticateRequest(),
           [](auto& r) {
             r.set_name("ann");
             r.set_password("ann's");
           }),
      Asked::nobody);
  ask(auth + "UserAdd", with(pb::AuthUserAddRequest(), [](auto& r) { r.set_name("eve"); }));
  ask(auth + "UserGet", with(pb::AuthUserGetRequest(), [](auto& r) { r.set_name("root"); }));
  ask(auth + "UserList", pb::AuthUserListRequest());
  ask(auth + "UserDelete", with(pb::AuthUserDeleteRequest(), [](auto& r) { r.set_name("bob"); }));
  ask(auth + "UserChangePassword",
      with(pb::AuthUserChangePasswordRequest(), [](auto& r) { r.set_name("root"); }));
  ask(auth + "UserGrantRole", with(pb::AuthUserGrantRoleRequest(), [](auto& r) {
        r.set_user("ann");
        r.set_role("root");
      }));
  ask(auth + "UserRevokeRole", with(pb::AuthUserRevokeRoleRequest(), [](auto& r) {
        r.set_name("bob");
        r.set_role("b");
      }));
  ask(auth + "RoleAdd", with(pb::AuthRoleAddRequest(), [](auto& r) { r.set_name("e"); }));
  ask(auth + "RoleGet", with(pb::AuthRoleGetRequest(), [](auto& r) { r.set_role("b"); }));
  ask(auth + "RoleList", pb::AuthRoleListRequest());
  ask(auth + "RoleDelete", with(pb::AuthRoleDeleteRequest(), [](auto& r) { r.set_role("b"); }));
  ask(auth + "RoleGrantPermission", with(pb::AuthRoleGrantPermissionRequest(), [](auto& r) {
        r.set_name("b");
        r.mutable_perm()->set_key("c");
      }));
  ask(auth + "RoleRevokePermission", with(pb::AuthRoleRevokePermissionRequest(), [](auto& r) {
        r.set_role("b");
        r.set_key("b/");
        r.set_range_end("b0");
      }));
  ask("v3lockpb.Lock/Lock", contest(v3lockpb::LockRequest()));
  ask("v3lockpb.Lock/Unlock", secret(v3lockpb::UnlockRequest()));
  ask(election + "Campaign", contest(election_pb::CampaignRequest()));
  ask(election + "Proclaim",
      with(election_pb::ProclaimRequest(), [](auto& r) { r.mutable_leader()->set_key("secret"); }));
  ask(election + "Resign",
      with(election_pb::ResignRequest(), [](auto& r) { r.mutable_leader()->set_key("secret"); }));
  ask(election + "Leader", named(election_pb::LeaderRequest()));
  ask(election + "Observe", named(election_pb::LeaderRequest()));
  ask("quoratepb.Log/Put", secret(pb::PutRequest()));
  ask("quoratepb.Signed/Identify", quoratepb::IdentifyRequest(), Asked::user);
  ask("quoratepb.Signed/SnapshotPart", quoratepb::SnapshotPartRequest());
  ask("quoratepb.Signed/Submit", with(quoratepb::SubmitRequest(), [](auto& r) {
        r.set_batch(
            models::etcd::sign(crypto::Key::from_seed(crypto::random_seed()).value(), {.user = "root"}).form);
      }));
  ask("grpc.health.v1.Health/Check", grpc::health::v1::HealthCheckRequest(), Asked::nobody);
  ask("grpc.health.v1.Health/Watch", grpc::health::v1::HealthCheckRequest(), Asked::nobody);
  return all;
}

TEST_F(AuthApi, NoMethodServesWhomItMustNot) {
  begin();
  const auto ann = log_in("ann");
  const auto asked = everything();
  const Bytes before = server.node.model().digest();
  for (const auto& method : server.api.methods()) {
    const auto at = asked.find(method);
    ASSERT_NE(at, asked.end()) << method << " is new: who may call it? (needs.cc, and this test's list)";
    if (at->second.may == Asked::nobody) continue;
    EXPECT_THAT(first_answer(method, *at->second.request, {}), HasSubstr("user name is empty")) << method;
    if (at->second.may == Asked::user) continue;
    EXPECT_THAT(first_answer(method, *at->second.request, ann), HasSubstr("permission denied")) << method;
  }
  EXPECT_EQ(server.node.model().revision(), 2) << "nor was anything written";
  EXPECT_EQ(server.node.model().digest(), before);
  for (const auto& [method, request] : asked) {
    if (request.may == Asked::root_alone) continue;
    const auto stream = client.call(method, request.request->SerializeAsString(),
                                    request.may == Asked::nobody ? Headers() : ann);
    client.until([&] { return client.response(stream).closed || !client.response(stream).body.empty(); });
    EXPECT_THAT(client.response(stream).grpc_message(), "") << method;
  }
}

TEST_F(AuthApi, NoRouteServesWhomItMustNot) {
  begin();
  const std::string token = log_in("ann")[0].second;
  const auto asked = everything();
  for (const auto& [path, method] : server.api.routes()) {
    const auto at = asked.find(method);
    ASSERT_NE(at, asked.end()) << path;
    std::string json;
    ASSERT_TRUE(google::protobuf::util::MessageToJsonString(*at->second.request, &json).ok());
    RawClient raw(server.io, server.listener.port());
    raw.write("POST " + path + " HTTP/1.1\r\nhost: t\r\nauthorization: " + token +
              "\r\ncontent-length: " + std::to_string(json.size()) + "\r\n\r\n" + json);
    const bool refused = at->second.may == Asked::root_alone;
    EXPECT_TRUE(raw.until_received(refused ? "permission denied" : "\r\n\r\n{")) << path << raw.received();
    if (!refused) {
      EXPECT_THAT(raw.received(), HasSubstr(" 200 ")) << path;
    }
    if (at->second.may == Asked::nobody) continue;
    RawClient stranger(server.io, server.listener.port());
    stranger.write("POST " + path + " HTTP/1.1\r\nhost: t\r\ncontent-length: " + std::to_string(json.size()) +
                   "\r\n\r\n" + json);
    EXPECT_TRUE(stranger.until_received("user name is empty")) << path << stranger.received();
  }
}

TEST_F(AuthApi, ASnapshotEndsWithTheRightToIt) {
  begin();
  pb::PutRequest large;
  large.set_value(std::string(1U << 20U, 'v'));
  for (const char* key : {"a", "b", "c", "d"}) {
    large.set_key(key);
    call<pb::PutResponse>("etcdserverpb.KV/Put", large, root);
  }
  grant("ann", "root", root);
  Http2Client slow(server.io, server.listener.port());
  const auto stream = slow.call("/etcdserverpb.Maintenance/Snapshot", "", log_in("ann"));
  ASSERT_TRUE(slow.until_messages(stream, 1));
  revoke("ann", "root", root);
  ASSERT_TRUE(slow.until([&] { return slow.response(stream).closed; }));
  EXPECT_THAT(slow.response(stream).grpc_message(), HasSubstr("permission denied"));
}

TEST_F(AuthApi, ADowngradeThatAUserOvertakesIsNotLeftEnabled) {
  pb::AuthRoleAddRequest role;
  role.set_name("late");
  server.node.learns = [&](Membership&) {
    server.node.propose(models::etcd::command(models::etcd::Op::role_add, role.SerializeAsString()),
                        [](const replica::Outcome<Bytes>&) {});
  };
  pb::DowngradeRequest request;
  request.set_action(pb::DowngradeRequest::ENABLE);
  request.set_version("3.4");
  EXPECT_THAT(failure("etcdserverpb.Maintenance/Downgrade", request), HasSubstr("users or roles"));
  add_user("ann");
}

class JwtApi : public AuthApi {
 protected:
  JwtApi() {
    const std::string secret = ::testing::TempDir() + "auth_test_secret";
    std::ofstream(secret) << "a secret that all members have";
    server.api.sign_tokens(Jwt::open({.method = "HS256", .public_key = "", .private_key = secret}).value());
    std::filesystem::remove(secret);
  }
};

TEST_F(JwtApi, AJwtIsOfOneRevisionOfUsers) {
  begin();
  const auto bob = log_in("bob");
  EXPECT_EQ(put_as(bob, "b/1"), "0: ");
  EXPECT_EQ(put_as(bob, "secret"), "7: etcdserver: permission denied");
  add_user("joe", root);
  EXPECT_EQ(put_as(bob, "b/1"), "3: etcdserver: revision of auth store is old");
  EXPECT_EQ(put_as(log_in("bob"), "b/1"), "0: ");
  auto forged = bob;
  forged[0].second.back() = forged[0].second.back() == 'A' ? 'E' : 'A';
  EXPECT_EQ(put_as(forged, "b/1"), "16: etcdserver: invalid auth token");
}

TEST_F(JwtApi, AnOldJwtOpensNoKey) {
  begin();
  permit("b", "secret", "secreu", root);
  const auto bob = log_in("bob");
  add_user("joe", root);
  for (const auto& [method, asked] : everything()) {
    const bool of_keys = method.find("KV/") != std::string::npos || method.starts_with("/v3") ||
                         method.ends_with("Watch/Watch");
    if (!of_keys || method.ends_with("Compact")) continue;
    EXPECT_THAT(first_answer(method, *asked.request, bob), HasSubstr("revision of auth store is old"))
        << method;
  }
}

}  // namespace
}  // namespace quorate::api::etcd::testing
