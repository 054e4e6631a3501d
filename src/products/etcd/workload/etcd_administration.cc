#include "etcd/workload/etcd_administration.h"

#include <array>
#include <utility>

#include <fmt/format.h>

#include "api/proto/rpc.pb.h"
#include "core/codec.h"
#include "etcd/model/signed_batch.h"
#include "etcd/model/users.h"

namespace quorate::sim {

namespace {

namespace etcd = models::etcd;
namespace pb = etcdserverpb;

template <class Request, class Fill>
Bytes filled(etcd::Op op, const Fill& fill) {
  Request request;
  fill(request);
  return etcd::command(op, request.SerializeAsString());
}

Bytes alarm_command(pb::AlarmRequest::AlarmAction action, int type, std::uint64_t member) {
  return filled<pb::AlarmRequest>(etcd::Op::alarm, [&](auto& r) {
    r.set_action(action), r.set_alarm(static_cast<pb::AlarmType>(type)), r.set_memberid(member);
  });
}

crypto::Key key_of_signer(std::uint64_t signer) {
  return crypto::Key::from_seed(std::string(crypto::Key::size, static_cast<char>('0' + signer))).value();
}

Bytes listing(std::vector<std::string> keys) {
  return etcd::command(etcd::Op::set_writers, codec::encode(etcd::Writers{std::move(keys)}).view());
}

etcd::Op op_between(Rng& rng, etcd::Op first, etcd::Op last) {
  return static_cast<etcd::Op>(
      rng.between(static_cast<std::uint64_t>(first), static_cast<std::uint64_t>(last)));
}

}  // namespace

Bytes EtcdAdministration::draw(Rng& rng, std::int64_t lease, const std::function<Bytes()>& of_keys) {
  if (rules_->restricts() && rng.chance(0.1)) return end_restriction();
  if (strict_ && !rules_->restricts() && rng.chance(0.04)) return begin_restriction(rng);
  const Caller caller = draw_caller(rng);
  if (!rng.chance(rules_->writers.empty() ? 0.06 : 0.6))
    return etcd::on_behalf(caller, numbered(rng.chance(0.15) ? draw_request(rng, false) : of_keys()));
  const std::uint64_t signer = rng.below(2);
  std::vector<Bytes> commands;
  for (std::uint64_t left = rng.between(1, 4); left != 0; --left) {
    const std::uint64_t choice = rng.below(100);
    commands.push_back(choice < 40   ? draw_signed_only(rng, lease, signer)
                       : choice < 55 ? draw_request(rng, true)
                                     : of_keys());
  }
  return batch(signer, caller, std::move(commands));
}

EtcdAdministration::Caller EtcdAdministration::draw_caller(Rng& rng) const {
  static constexpr std::array<std::string_view, 8> names{"root", "root", "u0", "u0", "u0", "u0", "u1", ""};
  if (!rules_->enabled && rng.chance(0.9)) return {};
  if (rng.chance(0.05)) return {.node = true};
  const std::string_view name = names.at(rng.below(names.size()));
  return {name, rules_->revision - (rng.chance(0.1) ? 1 : 0)};
}

Bytes EtcdAdministration::draw_request(Rng& rng, bool in_batch) {
  Op op = in_batch ? op_between(rng, Op::alarm, Op::auth_disable) : op_between(rng, Op::publish, Op::login);
  if (op == Op::on_behalf) op = rng.chance(0.5) ? Op::user_add : Op::role_add;
  const auto name = [&](const char* front) {
    return strict_ && rng.chance(0.2) ? std::string("root") : front + std::to_string(rng.below(2));
  };
  const std::string user = name("u");
  return draw_request(op, rng, user, name("r"));
}

Bytes EtcdAdministration::draw_request(Op op, Rng& rng, const std::string& user, const std::string& role) {
  // Of the keys that sessions use. Some of these ranges touch.
  static constexpr std::array<std::pair<const char*, const char*>, 6> ranges{
      {{"w", "x"}, {"l", "x"}, {"w", "w2"}, {"w2", "x"}, {"l", "m"}, {"w0", ""}}};
  const auto range = ranges.at(rng.below(ranges.size()));
  const std::string word = std::to_string(rng.below(2));
  switch (op) {
    case Op::user_add:
      return filled<pb::AuthUserAddRequest>(op,
                                            [&](auto& r) { r.set_name(user), r.set_hashedpassword(word); });
    case Op::user_delete: return filled<pb::AuthUserDeleteRequest>(op, [&](auto& r) { r.set_name(user); });
    case Op::user_change_password:
      return filled<pb::AuthUserChangePasswordRequest>(
          op, [&](auto& r) { r.set_name(user), r.set_hashedpassword(word); });
    case Op::user_grant_role:
      return filled<pb::AuthUserGrantRoleRequest>(op, [&](auto& r) { r.set_user(user), r.set_role(role); });
    case Op::user_revoke_role:
      return filled<pb::AuthUserRevokeRoleRequest>(op, [&](auto& r) { r.set_name(user), r.set_role(role); });
    case Op::role_add: return filled<pb::AuthRoleAddRequest>(op, [&](auto& r) { r.set_name(role); });
    case Op::role_delete: return filled<pb::AuthRoleDeleteRequest>(op, [&](auto& r) { r.set_role(role); });
    case Op::role_grant_permission:
      return filled<pb::AuthRoleGrantPermissionRequest>(op, [&](auto& r) {
        r.set_name(role);
        r.mutable_perm()->set_key(range.first);
        r.mutable_perm()->set_range_end(range.second);
        r.mutable_perm()->set_permtype(rng.chance(0.5) ? authpb::Permission::READWRITE
                                       : word == "0"   ? authpb::Permission::READ
                                                       : authpb::Permission::WRITE);
      });
    case Op::role_revoke_permission:
      return filled<pb::AuthRoleRevokePermissionRequest>(
          op, [&](auto& r) { r.set_role(role), r.set_key(range.first), r.set_range_end(range.second); });
    case Op::login: {
      const etcd::Login login{user, Bytes::copy(word), ++number_,
                              rules_->revision - (rng.chance(0.2) ? 1 : 0)};
      return etcd::command(op, codec::encode(login).view());
    }
    case Op::alarm: {
      const auto action = static_cast<pb::AlarmRequest::AlarmAction>(rng.below(3));
      const int type = rng.chance(0.7) ? pb::NOSPACE : pb::CORRUPT;
      return alarm_command(strict_ || action != pb::AlarmRequest::ACTIVATE ? action : pb::AlarmRequest::GET,
                           type, rng.between(1, 2));
    }
    case Op::publish: {
      NodeInfo info;
      info.name = user;
      return etcd::command(op, codec::encode(etcd::Publish{NodeId(rng.between(1, 3)), info}).view());
    }
    default: return etcd::command(op, {});
  }
}

Bytes EtcdAdministration::draw_signed_only(Rng& rng, std::int64_t lease, std::uint64_t signer) const {
  const Op op = op_between(rng, Op::lease_time_to_live, Op::set_writers);
  if (op == Op::lease_time_to_live)
    return filled<pb::LeaseTimeToLiveRequest>(op,
                                              [&](auto& r) { r.set_id(lease), r.set_keys(rng.chance(0.7)); });
  if (op != Op::set_writers) return etcd::command(op, {});
  return strict_ && rng.chance(0.3) ? listing({key_of_signer(signer).public_bytes()}) : listing({});
}

Bytes EtcdAdministration::begin_restriction(Rng& rng) {
  const std::uint64_t choice = rng.below(100);
  if (choice < 40)
    return numbered(alarm_command(pb::AlarmRequest::ACTIVATE, choice < 30 ? pb::NOSPACE : pb::CORRUPT, 1));
  if (choice < 50) return batch(0, root(), {listing({key_of_signer(0).public_bytes()})});
  std::vector<Bytes> commands;
  for (const Op op : {Op::user_add, Op::user_grant_role})
    commands.push_back(draw_request(op, rng, "root", "root"));
  for (const Op op : {Op::user_add, Op::role_add, Op::user_grant_role, Op::role_grant_permission,
                      Op::role_grant_permission, Op::auth_enable})
    commands.push_back(draw_request(op, rng, "u0", "r0"));
  return batch(0, root(), std::move(commands));
}

// The list of writers goes first, since it keeps the other commands out.
Bytes EtcdAdministration::end_restriction() {
  if (!rules_->writers.empty())
    return batch(rules_->writers.contains(key_of_signer(0).public_bytes()) ? 0 : 1, root(), {listing({})});
  if (rules_->alarms.empty()) return etcd::on_behalf(root(), numbered(etcd::command(Op::auth_disable, {})));
  const auto [type, member] = *rules_->alarms.begin();
  return etcd::on_behalf(root(), numbered(alarm_command(pb::AlarmRequest::DEACTIVATE, type, member)));
}

// Each batch has a session of its own, so the order in which they come does not matter.
Bytes EtcdAdministration::batch(std::uint64_t signer, const Caller& caller, std::vector<Bytes> commands) {
  const etcd::Batch all{.session = ++number_,
                        .number = 1,
                        .seen = rules_->batches,
                        .realm = rules_->realm,
                        .user = std::string(caller.user),
                        .auth_revision = caller.revision,
                        .commands = std::move(commands)};
  return etcd::command(Op::signed_batch, etcd::sign(key_of_signer(signer), all).form);
}

// The number is in a protobuf field that no request has: number 100, of eight bytes.
Bytes EtcdAdministration::numbered(const Bytes& command) {
  const auto op = static_cast<Op>(command.view().front());
  if (op == Op::put || op == Op::publish || op == Op::login) return command;
  return Bytes::adopt(command.str() + "\xa1\x06" + fmt::format("{:08}", ++number_ % 100'000'000));
}

}  // namespace quorate::sim
