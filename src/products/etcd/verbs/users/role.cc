#include "etcd/verbs/users/role.h"

#include <cctype>
#include <tuple>

#include <fmt/format.h>

#include "client/etcd.h"
#include "command/verbs.h"

namespace quorate::cli {
namespace {

namespace pb = etcdserverpb;
using authpb::Permission;

const std::string no_end(1, '\0');

std::string show_range(const Permission& permission) {
  const auto& [key, end] = std::tie(permission.key(), permission.range_end());
  if (end.empty()) return fmt::format("\t{}\n", key);
  std::string out =
      end == no_end ? fmt::format("\t[{}, <open ended>", key) : fmt::format("\t[{}, {})", key, end);
  if (prefix_end(key) == end) out += fmt::format(" (prefix {})", key);
  return out + "\n";
}

struct Range {
  std::string role;
  std::string type;
  std::string key;
  std::string end;
  bool prefix = false;
  bool from_key = false;

  [[nodiscard]] std::string first_key() const { return key.empty() && (prefix || from_key) ? no_end : key; }
  [[nodiscard]] std::string range_end() const {
    if (prefix && from_key)
      throw Failure{kBadArguments, "--from-key and --prefix flags are mutually exclusive"};
    if ((prefix || from_key) && !end.empty())
      throw Failure{kBadArguments, "unexpected endkey argument with --prefix or --from-key flag"};
    if (from_key) return no_end;
    return prefix ? prefix_end(key) : end;
  }
};

int grant(Command& command, const Range& range) {
  pb::AuthRoleGrantPermissionRequest request;
  Permission::Type type = Permission::READ;
  std::string upper = range.type;
  for (char& c : upper) c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  if (!Permission::Type_Parse(upper, &type))
    throw Failure{kBadArguments,
                  fmt::format("invalid permission type: \"{}\" is not read, write or readwrite", range.type)};
  request.set_name(range.role);
  request.mutable_perm()->set_permtype(type);
  request.mutable_perm()->set_key(range.first_key());
  request.mutable_perm()->set_range_end(range.range_end());
  return tell(command, client::rpc::role_grant_permission, request,
              fmt::format("Role {} updated\n", range.role));
}

int revoke(Command& command, const Range& range) {
  pb::AuthRoleRevokePermissionRequest request;
  request.set_role(range.role);
  request.set_key(range.first_key());
  request.set_range_end(range.range_end());
  const auto& end = request.range_end();
  const std::string what = end.empty()     ? fmt::format("key {}", range.key)
                           : end == no_end ? fmt::format("range [{}, <open ended>", range.key)
                                           : fmt::format("range [{}, {})", range.key, end);
  return tell(command, client::rpc::role_revoke_permission, request,
              fmt::format("Permission of {} is revoked from role {}\n", what, range.role));
}

int get(Command& command, const std::string& name) {
  pb::AuthRoleGetRequest request;
  request.set_role(name);
  const auto response = expect(command.connect()->call(client::rpc::role_get, request));
  print(command.format() == Format::json ? json(response) + "\n" : show_role(name, response));
  return kOk;
}

int list_roles(Command& command) {
  const auto response = expect(command.connect()->call(client::rpc::role_list, pb::AuthRoleListRequest()));
  std::string out;
  for (const auto& name : response.roles()) out += name + "\n";
  print(command.format() == Format::json ? json(response) + "\n" : out);
  return kOk;
}

}  // namespace

std::string show_role(const std::string& name, const pb::AuthRoleGetResponse& role) {
  std::string read;
  std::string write;
  for (const auto& permission : role.perm()) {
    if (permission.permtype() != Permission::WRITE) read += show_range(permission);
    if (permission.permtype() != Permission::READ) write += show_range(permission);
  }
  return fmt::format("Role {}\nKV Read:\n{}KV Write:\n{}", name, read, write);
}

int role(std::vector<std::string> args) {
  Command command("role",
                  "Roles, and what they permit: add, delete, get, list, grant-permission, "
                  "revoke-permission.",
                  R"(EXAMPLES
  quorate role add readers
  quorate role grant-permission readers read /config/ --prefix
  quorate role grant-permission readers readwrite /log/ann
  quorate role get readers)");
  Range range;
  auto& add_app = command.sub("add", "Add a role.", [&] {
    pb::AuthRoleAddRequest request;
    request.set_name(range.role);
    return tell(command, client::rpc::role_add, request, fmt::format("Role {} created\n", range.role));
  });
  auto& delete_app = command.sub("delete", "Delete a role; users lose it.", [&] {
    pb::AuthRoleDeleteRequest request;
    request.set_role(range.role);
    return tell(command, client::rpc::role_delete, request, fmt::format("Role {} deleted\n", range.role));
  });
  auto& get_app = command.sub("get", "Show what a role permits.", [&] { return get(command, range.role); });
  command.sub("list", "Show all roles.", [&] { return list_roles(command); });
  auto& grant_app =
      command.sub("grant-permission", "Grant a permission to a role.", [&] { return grant(command, range); });
  auto& revoke_app =
      command.sub("revoke-permission", "Revoke a permission.", [&] { return revoke(command, range); });
  for (auto* app : {&add_app, &delete_app, &get_app, &grant_app, &revoke_app})
    app->add_option("role", range.role, "the role's name")->required();
  grant_app.add_option("type", range.type, "read, write or readwrite")->required();
  for (auto* app : {&grant_app, &revoke_app}) {
    app->add_option("key", range.key, "the key, or the start of a range")->required();
    app->add_option("endkey", range.end, "end of the range (exclusive)");
    app->add_flag("--prefix", range.prefix, "all keys with this prefix");
    app->add_flag("--from-key", range.from_key, "all keys from this key on");
  }
  return command.run(std::move(args));
}

}  // namespace quorate::cli
