#include "etcd/model/exchange/requests.h"

#include <algorithm>
#include <cstdint>

#include "api/proto/rpc.pb.h"
#include "etcd/model/caller.h"
#include "etcd/model/etcd_model.h"
#include "etcd/model/wire.h"

namespace quorate::models::etcd::exchange {

namespace {

constexpr std::uint32_t header_field = 100;
constexpr std::uint32_t second_version_field = 2;

struct Kind {
  std::uint32_t field;
  Op op;
};
constexpr Kind kinds[] = {{4, Op::put},
                          {5, Op::delete_range},
                          {6, Op::txn},
                          {7, Op::compact},
                          {8, Op::lease_grant},
                          {9, Op::lease_revoke},
                          {10, Op::alarm},
                          {1000, Op::auth_enable},
                          {1011, Op::auth_disable},
                          {1100, Op::user_add},
                          {1101, Op::user_delete},
                          {1103, Op::user_change_password},
                          {1104, Op::user_grant_role},
                          {1105, Op::user_revoke_role},
                          {1200, Op::role_add},
                          {1201, Op::role_delete},
                          {1203, Op::role_grant_permission},
                          {1204, Op::role_revoke_permission}};

Caller caller_of(std::string_view header) {
  Caller caller;
  wire::Fields fields(header);
  while (fields.next()) {
    if (fields.is(2, wire::Type::bytes)) caller.user = fields.bytes();
    if (fields.is(3, wire::Type::varint)) caller.revision = static_cast<std::uint64_t>(fields.integer());
  }
  return caller;
}

std::string from_base64(std::string_view text) {
  constexpr std::string_view digits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
  std::string bytes;
  std::uint32_t bits = 0;
  unsigned known = 0;
  for (const char c : text) {
    const auto digit = digits.find(c);
    if (digit == std::string_view::npos) break;  // the filling at the end
    bits = bits << 6U | static_cast<std::uint32_t>(digit);
    known += 6;
    if (known < 8) continue;
    known -= 8;
    bytes += static_cast<char>(bits >> known);
  }
  return bytes;
}

template <class Request>
std::string with_hash(std::string_view encoded, const HashPassword& hash) {
  Request request;
  if (!request.ParseFromArray(encoded.data(), static_cast<int>(encoded.size()))) return std::string(encoded);
  if (!request.hashedpassword().empty()) {
    request.set_hashedpassword(from_base64(request.hashedpassword()));
  } else if (!request.password().empty()) {
    request.set_hashedpassword(hash(request.password()));
  }
  request.clear_password();
  return request.SerializeAsString();
}

}  // namespace

std::optional<Bytes> command_of(std::string_view entry, const HashPassword& hash) {
  const Kind* kind = nullptr;
  std::string_view request;
  Caller caller;
  wire::Fields fields(entry);
  while (fields.next()) {
    if (fields.is(second_version_field, wire::Type::bytes)) return std::nullopt;
    if (fields.is(header_field, wire::Type::bytes)) caller = caller_of(fields.bytes());
    for (const Kind& each : kinds) {
      if (!fields.is(each.field, wire::Type::bytes)) continue;
      kind = &each;
      request = fields.bytes();
    }
  }
  if (!fields.ok() || kind == nullptr) return std::nullopt;
  // etcd checks the right to these before it logs them, if at all. Its own compactions name no user.
  caller.node = kind->op == Op::compact || kind->op == Op::lease_grant || kind->op == Op::alarm;
  if (kind->op == Op::user_add)
    return on_behalf(caller, command(kind->op, with_hash<etcdserverpb::AuthUserAddRequest>(request, hash)));
  if (kind->op == Op::user_change_password)
    return on_behalf(
        caller, command(kind->op, with_hash<etcdserverpb::AuthUserChangePasswordRequest>(request, hash)));
  return on_behalf(caller, command(kind->op, request));
}

}  // namespace quorate::models::etcd::exchange
