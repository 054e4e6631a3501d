// Users, and whether anybody is asked who they are.
#include <iostream>

#include <fmt/format.h>
#include <unistd.h>

#include "client/etcd.h"
#include "command/text/printers.h"
#include "command/text/text.h"
#include "command/verbs.h"
#include "etcd/verbs/users/role.h"

namespace quorate::cli {
namespace {

std::string ask_for(const std::string& prompt) {
  const char* typed = getpass(prompt.c_str());
  if (typed == nullptr) throw Failure{kBadArguments, "no password was typed"};
  return typed;
}

// Typed twice, or the first word of what comes on standard input.
std::string new_password(const std::string& name, bool interactive) {
  if (interactive && isatty(STDIN_FILENO) != 0) {
    std::string password = ask_for(fmt::format("Password of {}: ", name));
    if (password.empty()) throw Failure{kBadArguments, "empty password"};
    if (ask_for(fmt::format("Type password of {} again for confirmation: ", name)) != password)
      throw Failure{kBadArguments, "given passwords are different"};
    return password;
  }
  std::string password;
  if (!(std::cin >> password)) throw Failure{kBadArguments, "the password is expected on standard input"};
  return password;
}

struct NewUser {
  std::string name;  // or name:password
  std::string password;
  bool interactive = true;
  bool none = false;  // by certificate only
};

int add(Command& command, NewUser user) {
  if (const auto colon = user.name.find(':'); colon != std::string::npos && !user.none) {
    user.password = user.name.substr(colon + 1);
    user.name.resize(colon);
    if (user.name.empty()) throw Failure{kBadArguments, "empty user name is not allowed"};
  } else if (user.password.empty() && !user.none) {
    user.password = new_password(user.name, user.interactive);
  }
  pb::AuthUserAddRequest request;
  request.set_name(user.name);
  request.set_password(user.password);
  request.mutable_options()->set_no_password(user.none);
  return tell(command, client::rpc::user_add, request, fmt::format("User {} created\n", user.name));
}

int set_password(Command& command, const std::string& name, bool interactive) {
  pb::AuthUserChangePasswordRequest request;
  request.set_name(name);
  request.set_password(new_password(name, interactive));
  return tell(command, client::rpc::user_change_password, request, "Password updated\n");
}

int get(Command& command, const std::string& name, bool detail) {
  pb::AuthUserGetRequest request;
  request.set_name(name);
  const auto client = command.connect();
  const auto response = expect(client->call(client::rpc::user_get, request));
  if (command.format() == Format::json) {
    print(json(response) + "\n");
    return kOk;
  }
  std::string out = fmt::format("User: {}\n", name);
  if (!detail) {
    out += "Roles:";
    for (const auto& role : response.roles()) out += " " + role;
    print(out + "\n");
    return kOk;
  }
  for (const auto& role : response.roles()) {
    pb::AuthRoleGetRequest ask;
    ask.set_role(role);
    out += "\n" + show_role(role, expect(client->call(client::rpc::role_get, ask)));
  }
  print(out);
  return kOk;
}

int list_users(Command& command) {
  const auto response = expect(command.connect()->call(client::rpc::user_list, pb::AuthUserListRequest()));
  std::string out;
  for (const auto& name : response.users()) out += name + "\n";
  print(command.format() == Format::json ? json(response) + "\n" : out);
  return kOk;
}

// Root needs the role of that name first: as in etcdctl, it gets it here.
int enable(Command& command) {
  const auto client = command.connect();
  auto enabled = client->call(client::rpc::auth_enable, pb::AuthEnableRequest());
  if (!enabled && enabled.error().message == "etcdserver: root user does not have root role") {
    pb::AuthRoleAddRequest role;
    role.set_name("root");
    (void)client->call(client::rpc::role_add, role);  // it may be there
    pb::AuthUserGrantRoleRequest grant;
    grant.set_user("root");
    grant.set_role("root");
    expect(client->call(client::rpc::user_grant_role, grant));
    enabled = client->call(client::rpc::auth_enable, pb::AuthEnableRequest());
  }
  expect(std::move(enabled));
  print("Authentication Enabled\n");
  return kOk;
}

int show_status(Command& command) {
  const auto response = expect(command.connect()->call(client::rpc::auth_status, pb::AuthStatusRequest()));
  print(command.format() == Format::json ? json(response) + "\n"
                                         : fmt::format("Authentication Status: {}\nAuthRevision: {}\n",
                                                       response.enabled(), response.authrevision()));
  return kOk;
}

}  // namespace

int user(std::vector<std::string> args) {
  Command command("user", "Users: add, delete, get, list, passwd, grant-role, revoke-role.", R"(EXAMPLES
  quorate user add root                         asks for the password
  quorate user add ann --no-password            logs in by a certificate with this name
  quorate user grant-role ann readers
  quorate auth enable                           from now on clients must log in)");
  NewUser fresh;
  std::string role;
  bool detail = false;
  auto& add_app = command.sub("add", "Add a user.", [&] { return add(command, fresh); });
  auto& delete_app = command.sub("delete", "Delete a user.", [&] {
    pb::AuthUserDeleteRequest request;
    request.set_name(fresh.name);
    return tell(command, client::rpc::user_delete, request, fmt::format("User {} deleted\n", fresh.name));
  });
  auto& get_app =
      command.sub("get", "Show a user's roles.", [&] { return get(command, fresh.name, detail); });
  command.sub("list", "Show all users.", [&] { return list_users(command); });
  auto& passwd_app = command.sub("passwd", "Change a user's password.",
                                 [&] { return set_password(command, fresh.name, fresh.interactive); });
  auto& grant_app = command.sub("grant-role", "Give a user a role.", [&] {
    pb::AuthUserGrantRoleRequest request;
    request.set_user(fresh.name);
    request.set_role(role);
    return tell(command, client::rpc::user_grant_role, request,
                fmt::format("Role {} is granted to user {}\n", role, fresh.name));
  });
  auto& revoke_app = command.sub("revoke-role", "Take a role from a user.", [&] {
    pb::AuthUserRevokeRoleRequest request;
    request.set_name(fresh.name);
    request.set_role(role);
    return tell(command, client::rpc::user_revoke_role, request,
                fmt::format("Role {} is revoked from user {}\n", role, fresh.name));
  });
  add_app.add_option("name", fresh.name, "the user's name, or NAME:PASSWORD")->required();
  for (auto* app : {&delete_app, &get_app, &passwd_app, &grant_app, &revoke_app})
    app->add_option("name", fresh.name, "the user's name")->required();
  for (auto* app : {&grant_app, &revoke_app}) app->add_option("role", role, "the role's name")->required();
  for (auto* app : {&add_app, &passwd_app})
    app->add_flag("--interactive", fresh.interactive, "=false: the password comes on standard input");
  add_app.add_option("--new-user-password", fresh.password, "the password (visible in the process list)");
  add_app.add_flag("--no-password", fresh.none, "the user logs in by certificate only");
  get_app.add_flag("--detail", detail, "also show the permissions of each role");
  return command.run(std::move(args));
}

int auth(std::vector<std::string> args) {
  Command command("auth", "Turn authentication on or off: enable, disable, status.", R"(EXAMPLES
  quorate user add root && quorate auth enable
  quorate auth disable --user root)");
  command.sub("enable", "Require clients to log in. The user root must exist.",
              [&] { return enable(command); });
  command.sub("disable", "Serve anybody.", [&] {
    return tell(command, client::rpc::auth_disable, pb::AuthDisableRequest(), "Authentication Disabled\n");
  });
  command.sub("status", "Show whether authentication is on.", [&] { return show_status(command); });
  return command.run(std::move(args));
}

}  // namespace quorate::cli
