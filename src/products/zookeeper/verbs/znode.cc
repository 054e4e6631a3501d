// Nodes of a keyspace with ZooKeeper's model, with the habits of its zkCli.
#include <algorithm>
#include <charconv>
#include <csignal>
#include <cstdio>

#include <boost/json.hpp>
#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "client/zookeeper.h"
#include "command/command.h"
#include "command/new_file.h"
#include "command/verbs.h"
#include "zookeeper/api/sasl/digest_md5.h"
#include "zookeeper/model/extensions.h"
#include "zookeeper/model/jute.h"

namespace quorate::cli {
namespace {

namespace znode = models::znode;
namespace jute = znode::jute;
using znode::OpCode;

struct ZnodeOptions {
  std::string path = "/zookeeper/config";  // of the verbs that take no path
  std::string data;
  std::string acl = "world:anyone:cdrwa";
  bool with_stat = false;
  bool recursive = false;
  bool sequential = false;
  bool ephemeral = false;
  bool container = false;
  std::int64_t ttl = 0;
  std::int32_t version = -1;
  std::vector<std::string> joining;
  std::vector<std::string> leaving;
  std::vector<std::string> members;
  std::string config_version = "-1";
  std::string protocol;
  std::string file;
  bool sasl = false;
};

std::string what_failed(znode::Error error, const std::string& path) {
  switch (error) {
    case znode::Error::no_node: return "Node does not exist: " + path;
    case znode::Error::node_exists: return "Node already exists: " + path;
    case znode::Error::not_empty: return "Node not empty: " + path;
    case znode::Error::bad_version: return "version No is not valid : " + path;
    case znode::Error::no_auth: return "Insufficient permission : " + path;
    case znode::Error::no_children_for_ephemerals: return "Ephemerals cannot have children: " + path;
    case znode::Error::invalid_acl: return "Acl is not valid : " + path;
    case znode::Error::bad_arguments: return "The server does not take this path, or these options: " + path;
    case znode::Error::quota_exceeded: return "Quota has exceeded : " + path;
    case znode::Error::reconfig_disabled:
      return "Reconfig is disabled: set reconfigEnabled=true at all servers";
    case znode::Error::reconfig_in_progress: return "Another reconfiguration is in progress";
    case znode::Error::new_config_no_quorum:
      return "No quorum of the new configuration is running: start its servers first";
    case znode::Error::session_closed_require_sasl_auth:
      return "The server demands a login: give --user, and for SASL also --sasl";
    case znode::Error::unimplemented: return "This server does not support the request";
    default: return fmt::format("The server answers with error {}: {}", static_cast<int>(error), path);
  }
}

class Znode {
 public:
  Znode(Command& command, const ZnodeOptions& options)
      : command_(command), session_(command.patience()), sasl_(options.sasl) {
    if (sasl_ && command.user_and_password().empty())
      throw Failure{kBadArguments, "--sasl needs --user NAME:PASSWORD"};
    if (const auto opened = open(); !opened) throw Failure{kBadConnection, opened.error()};
  }
  ~Znode() { session_.close(); }
  Znode(const Znode&) = delete;
  Znode& operator=(const Znode&) = delete;

  // Opens the session, or resumes it at any server.
  std::expected<void, std::string> open() {
    auto opened = session_.open(command_.zookeeper_endpoints());
    const auto who = command_.user_and_password();
    if (!opened || who.empty()) return opened;
    if (sasl_) return log_in(who);
    const auto proven = session_.call(OpCode::auth, jute::encode(znode::AuthPacket{0, "digest", who}));
    if (!proven) return std::unexpected(proven.error());
    return {};
  }

  template <class Response, class Request>
  Response ask(OpCode type, const Request& request, const std::string& path) {
    if (!path.starts_with('/')) throw Failure{kBadArguments, "Path must start with / character: " + path};
    if (path.size() > 1 && path.ends_with('/'))
      throw Failure{kBadArguments, "Path must not end with / character: " + path};
    auto answer = session_.call(type, jute::encode(request));
    if (!answer) throw Failure{kBadConnection, answer.error()};
    if (answer->error != znode::Error::ok) throw Failure{kError, what_failed(answer->error, path)};
    body_ = std::move(answer->body);  // the response points into it
    return jute::decode<Response>(body_).value_or(Response{});
  }
  client::ZookeeperSession& session() { return session_; }
  [[nodiscard]] bool json() const { return command_.format() == Format::json; }

 private:
  std::expected<void, std::string> log_in(const std::string& who) {
    namespace sasl = api::zookeeper::sasl;
    const std::size_t colon = who.find(':');
    const auto login = sasl::digest_md5_client(who.substr(0, colon), who.substr(colon + 1));
    for (std::string token;;) {
      const auto step = login->step(token);
      if (!step) throw Failure{kError, "The SASL login failed: " + step.error()};
      if (step->user) return {};
      const auto answer = session_.call(OpCode::sasl, jute::encode(step->token.value_or("")));
      if (!answer) return std::unexpected(answer.error());
      token = jute::decode<std::string>(answer->body).value_or("");
      if (token.empty())
        throw Failure{kError, "The server refuses the login by DIGEST-MD5. Its log names the cause."};
    }
  }

  Command& command_;
  client::ZookeeperSession session_;
  bool sasl_;
  std::string body_;
};

std::string date(std::int64_t milliseconds) {
  return fmt::format("{:%a %b %d %H:%M:%S UTC %Y}",
                     fmt::gmtime(static_cast<std::time_t>(milliseconds / 1000)));
}

std::string stat_lines(const znode::Stat& stat) {
  return fmt::format(
      "cZxid = 0x{:x}\nctime = {}\nmZxid = 0x{:x}\nmtime = {}\npZxid = 0x{:x}\ncversion = {}\ndataVersion = "
      "{}\n"
      "aclVersion = {}\nephemeralOwner = 0x{:x}\ndataLength = {}\nnumChildren = {}\n",
      stat.czxid, date(stat.ctime), stat.mzxid, date(stat.mtime), stat.pzxid, stat.cversion, stat.version,
      stat.aversion, static_cast<std::uint64_t>(stat.ephemeral_owner), stat.data_length, stat.num_children);
}

boost::json::object stat_json(const znode::Stat& stat) {
  return {{"czxid", stat.czxid},
          {"mzxid", stat.mzxid},
          {"pzxid", stat.pzxid},
          {"ctime", stat.ctime},
          {"mtime", stat.mtime},
          {"version", stat.version},
          {"cversion", stat.cversion},
          {"aversion", stat.aversion},
          {"ephemeralOwner", stat.ephemeral_owner},
          {"dataLength", stat.data_length},
          {"numChildren", stat.num_children}};
}

void print_json(const boost::json::object& object) { print(boost::json::serialize(object) + "\n"); }

int znode_get(Command& command, const ZnodeOptions& options) {
  Znode server(command, options);
  const auto node = server.ask<znode::GetDataResponse>(
      OpCode::get_data, znode::PathAndWatchRequest{options.path}, options.path);
  if (server.json()) {
    auto object = stat_json(node.stat);
    object["data"] = node.data;
    print_json(object);
  } else {
    print(command.shown(node.data) + "\n" + (options.with_stat ? stat_lines(node.stat) : ""));
  }
  return kOk;
}

int znode_stat(Command& command, const ZnodeOptions& options) {
  Znode server(command, options);
  const auto stat =
      server.ask<znode::StatResponse>(OpCode::exists, znode::PathAndWatchRequest{options.path}, options.path)
          .stat;
  if (server.json()) {
    print_json(stat_json(stat));
  } else {
    print(stat_lines(stat));
  }
  return kOk;
}

int znode_set(Command& command, const ZnodeOptions& options) {
  Znode server(command, options);
  const auto stat = server
                        .ask<znode::StatResponse>(
                            OpCode::set_data,
                            znode::SetDataRequest{options.path, options.data, options.version}, options.path)
                        .stat;
  if (options.with_stat) print(stat_lines(stat));
  return kOk;
}

// The path and all below it, each parent in front of its children.
std::vector<std::string> subtree(Znode& server, const std::string& top) {
  std::vector<std::string> all;
  for (std::vector<std::string> rest = {top}; !rest.empty();) {
    const std::string& path = all.emplace_back(std::move(rest.back()));
    rest.pop_back();
    auto listed =
        server.ask<znode::GetChildrenResponse>(OpCode::get_children, znode::PathAndWatchRequest{path}, path);
    std::ranges::sort(listed.children, std::greater());
    for (const auto child : listed.children)
      rest.push_back(fmt::format("{}/{}", path == "/" ? "" : path, child));
  }
  return all;
}

int znode_ls(Command& command, const ZnodeOptions& options) {
  Znode server(command, options);
  if (options.recursive) {
    const auto all = subtree(server, options.path);
    server.json() ? print_json({{"paths", boost::json::array(all.begin(), all.end())}})
                  : print(fmt::format("{}\n", fmt::join(all, "\n")));
    return kOk;
  }
  auto listed = server.ask<znode::GetChildren2Response>(
      OpCode::get_children2, znode::PathAndWatchRequest{options.path}, options.path);
  std::ranges::sort(listed.children);
  if (server.json()) {
    print_json({{"children", boost::json::array(listed.children.begin(), listed.children.end())}});
  } else {
    print(fmt::format("[{}]\n{}", fmt::join(listed.children, ", "),
                      options.with_stat ? stat_lines(listed.stat) : ""));
  }
  return kOk;
}

// "world:anyone:cdrwa,digest:me:HASH=:r"
std::vector<znode::Acl> parse_acl(const std::string& text) {
  std::vector<znode::Acl> all;
  for (std::size_t begin = 0; begin <= text.size();) {
    const auto end = std::min(text.find(',', begin), text.size());
    const std::string one = text.substr(begin, end - begin);
    const auto scheme = one.find(':');
    const auto rights = one.rfind(':');
    if (scheme == std::string::npos || rights == scheme)
      throw Failure{kBadArguments, one + " does not have the form scheme:id:perm"};
    znode::Acl acl{.identity = {one.substr(0, scheme), one.substr(scheme + 1, rights - scheme - 1)}};
    for (const char c : one.substr(rights + 1)) {
      const auto which = std::string_view("rwcda").find(c);
      if (which == std::string_view::npos)
        throw Failure{kBadArguments, fmt::format("Unknown perm type: {}; there are c, d, r, w and a", c)};
      acl.permissions |= 1 << which;
    }
    all.push_back(std::move(acl));
    begin = end + 1;
  }
  return all;
}

int znode_get_acl(Command& command, const ZnodeOptions& options) {
  Znode server(command, options);
  const auto [list, stat] =
      server.ask<znode::GetAclResponse>(OpCode::get_acl, znode::PathRequest{options.path}, options.path);
  boost::json::array entries;
  std::string lines;
  for (const znode::Acl& acl : list) {
    std::string rights = "cdrwa";
    std::erase_if(rights,
                  [&](char c) { return (acl.permissions & (1 << std::string_view("rwcda").find(c))) == 0; });
    entries.push_back({{"scheme", acl.identity.scheme}, {"id", acl.identity.id}, {"perms", rights}});
    lines += fmt::format("'{},'{}\n: {}\n", acl.identity.scheme, acl.identity.id, rights);
  }
  server.json() ? print_json({{"acl", entries}}) : print(lines + (options.with_stat ? stat_lines(stat) : ""));
  return kOk;
}

int znode_set_acl(Command& command, const ZnodeOptions& options) {
  const znode::SetAclRequest request{options.path, parse_acl(options.acl), options.version};
  (void)Znode(command, options).ask<znode::StatResponse>(OpCode::set_acl, request, options.path);
  return kOk;
}

int znode_reconfig(Command& command, const ZnodeOptions& options) {
  const auto joining = fmt::to_string(fmt::join(options.joining, ","));
  const auto leaving = fmt::to_string(fmt::join(options.leaving, ","));
  const auto members = fmt::to_string(fmt::join(options.members, ","));
  if (members.empty() == (joining.empty() && leaving.empty()))
    throw Failure{kBadArguments, "give --add, --remove or both; or give --members"};
  const auto or_null = [](std::string_view list) { return list.empty() ? std::string_view() : list; };
  znode::ReconfigRequest request{or_null(joining), or_null(leaving), or_null(members)};
  const std::string_view version = options.config_version;
  const auto parsed = std::from_chars(version.begin(), version.end(), request.cur_config_id, 16);
  if (parsed.ec != std::errc() || parsed.ptr != version.end())
    throw Failure{kBadArguments, "--version takes the hexadecimal number that `quorate znode config` shows"};
  Znode server(command, options);
  const auto list = server.ask<znode::GetDataResponse>(OpCode::reconfig, request, options.path).data;
  server.json() ? print_json({{"data", list}})
                : print(fmt::format("Committed new configuration:\n{}\n", list));
  return kOk;
}

int znode_protocol(Command& command, const ZnodeOptions& options) {
  Znode server(command, options);
  const auto told = server.ask<znode::ProtocolResponse>(
      znode::protocol_op, znode::ProtocolRequest{options.protocol}, options.path);
  if (!told.refusal.empty()) throw Failure{kError, std::string(told.refusal)};
  server.json() ? print_json({{"protocol", told.protocol}}) : print(fmt::format("{}\n", told.protocol));
  return kOk;
}

int znode_snapshot(Command& command, const ZnodeOptions& options) {
  Znode server(command, options);
  NewFile file(options.file);
  znode::BackupRequest request;
  for (znode::BackupResponse told; !told.last; request.offset += std::ssize(told.piece)) {
    told = server.ask<znode::BackupResponse>(znode::backup_op, request, "/");
    if (told.piece.empty())
      throw Failure{.code = kError, .text = fmt::format("no snapshot: {}", told.refusal)};
    file.write(told.piece);
  }
  file.publish();
  server.json() ? print_json({{"path", options.file}, {"bytes", request.offset}})
                : print(fmt::format("Snapshot saved at {}\n", options.file));
  return kOk;
}

// Tries the servers for as long as the session may live. False if it was interrupted.
bool resume_session(Znode& server, const bool& interrupted) {
  const auto deadline = client::Clock::now() + server.session().timeout();
  while (!interrupted) {
    const auto opened = server.open();
    if (opened) return true;
    if (server.session().expired() || client::Clock::now() > deadline)
      throw Failure{kBadConnection, opened.error()};
    server.session().loop().run_until([&] { return interrupted; },
                                      client::Clock::now() + std::chrono::milliseconds(200));
  }
  return false;
}

// Keeps the session until Ctrl-C, and moves it to another server when its own fails.
template <class Resumed, class Use>
void until_interrupted(Znode& server, const Resumed& resumed, const Use& use) {
  bool interrupted = false;
  const auto signals = server.session().loop().on_signal({SIGINT, SIGTERM}, [&](int) { interrupted = true; });
  client::ZookeeperSession::Event event;
  for (;;) {
    const auto happened = server.session().next_event(event, [&] { return interrupted; });
    if (happened ? !*happened : !resume_session(server, interrupted)) return;
    happened ? use(event) : resumed();
  }
}

int znode_create(Command& command, const ZnodeOptions& options) {
  if (options.container && (options.ephemeral || options.sequential))
    throw Failure{kBadArguments,
                  "-c cannot be combined with -s or -e. Containers cannot be ephemeral or sequential."};
  if (options.ttl != 0 && options.ephemeral)
    throw Failure{kBadArguments, "TTLs cannot be used with Ephemeral znodes"};
  znode::CreateTtlRequest request{.path = options.path, .data = options.data, .acl = parse_acl(options.acl)};
  request.flags = (options.ephemeral ? 1 : 0) + (options.sequential ? 2 : 0);
  OpCode type = OpCode::create2;
  if (options.container) {
    type = OpCode::create_container;
    request.flags = 4;
  } else if (options.ttl != 0) {
    type = OpCode::create_ttl;
    request.flags = options.sequential ? 6 : 5;
    request.ttl = options.ttl;
  }
  Znode server(command, options);
  const auto created =
      type == OpCode::create_ttl
          ? server.ask<znode::Create2Response>(type, request, options.path)
          : server.ask<znode::Create2Response>(
                type, znode::CreateRequest{request.path, request.data, request.acl, request.flags},
                options.path);
  print(fmt::format("Created {}\n", created.path));
  if (!options.ephemeral) return kOk;
  flush();
  std::fputs("It lives as long as this command: Ctrl-C ends both.\n", stderr);
  until_interrupted(server, [] {}, [](const auto&) {});
  return kOk;
}

int znode_delete(Command& command, const ZnodeOptions& options) {
  Znode server(command, options);
  const auto remove = [&](const std::string& path, std::int32_t version) {
    (void)server.ask<znode::ErrorResponse>(OpCode::delete_node, znode::PathAndVersionRequest{path, version},
                                           path);
  };
  if (!options.recursive) {
    remove(options.path, options.version);
    return kOk;
  }
  if (options.path == "/") throw Failure{kBadArguments, "The root can not be deleted: name its children"};
  const auto all = subtree(server, options.path);
  for (auto path = all.rbegin(); path != all.rend(); ++path) remove(*path, -1);
  return kOk;
}

std::string_view event_name(znode::EventType type) {
  switch (type) {
    case znode::EventType::node_created: return "NodeCreated";
    case znode::EventType::node_deleted: return "NodeDeleted";
    case znode::EventType::node_data_changed: return "NodeDataChanged";
    case znode::EventType::node_children_changed: return "NodeChildrenChanged";
    default: return "None";
  }
}

int znode_watch(Command& command, const ZnodeOptions& options) {
  Znode server(command, options);
  const auto mode =
      options.recursive ? znode::AddWatchMode::persistent_recursive : znode::AddWatchMode::persistent;
  const auto add_watch = [&] {
    (void)server.ask<znode::ErrorResponse>(OpCode::add_watch, znode::AddWatchRequest{options.path, mode},
                                           options.path);
  };
  const auto resumed = [&] {
    add_watch();
    std::fputs("The connection was lost and is back. Changes in between are not shown.\n", stderr);
  };
  add_watch();
  until_interrupted(server, resumed, [&](const client::ZookeeperSession::Event& event) {
    if (server.json()) {
      print_json({{"type", event_name(event.type)}, {"path", event.path}});
    } else {
      print(fmt::format("{} {}\n", event_name(event.type), event.path));
    }
    flush();
  });
  return kOk;
}

void add_ensemble_verbs(Command& command, ZnodeOptions& options) {
  command.sub("config", "Show the servers of the ensemble.", [&] { return znode_get(command, options); });
  auto& reconfig = command.sub("reconfig", "Change them.", [&] { return znode_reconfig(command, options); });
  reconfig.add_option("--add", options.joining, "servers that join or change: 'server.4=zk4:2888:3888;2181'");
  reconfig.add_option("--remove", options.leaving, "numbers of servers that leave");
  reconfig.add_option("--members", options.members, "all servers from now on");
  reconfig.add_option("-v,--version", options.config_version, "only if the configuration has this version");
  command
      .sub("protocol", "Show the consensus protocol, or change it.",
           [&] { return znode_protocol(command, options); })
      .add_option("name", options.protocol, "the protocol from now on");
  command
      .sub("snapshot", "Save the whole tree for 'quorate snapshot restore'; needs the super user.",
           [&] { return znode_snapshot(command, options); })
      .add_option("file", options.file, "the file to write")
      ->required();
}

}  // namespace

int zookeeper_nodes(std::vector<std::string> args) {
  Command command("znode",
                  "Nodes of a keyspace with ZooKeeper's model: get, set, ls, create, delete, stat, watch.",
                  R"(EXAMPLES
  quorate znode create /config hello
  quorate znode get -s /config                  and its stat
  quorate znode set -v 0 /config bye            only if its version is 0
  quorate znode create -s /jobs/job- data       with a number behind its name
  quorate znode ls -R /                         every path
  quorate znode watch -r /jobs                  changes below it, until Ctrl-C

Without --endpoints: the local cluster of 'quorate dev --model zookeeper', else 127.0.0.1:2181. --user NAME:PASSWORD
is zkCli's `addauth digest`. With --sasl it is a user of the server's JAAS file.)");
  ZnodeOptions options;
  command.app().add_flag("--sasl", options.sasl, "log in by SASL (DIGEST-MD5), as --user");
  const auto sub = [&](const char* name, const char* summary,
                       int (*run)(Command&, const ZnodeOptions&)) -> CLI::App& {
    auto& app = command.sub(name, summary, [&command, &options, run] { return run(command, options); });
    app.add_option("path", options.path, "path of the node")->required();
    return app;
  };
  auto& get_app = sub("get", "Show a node's data.", &znode_get);
  auto& set_app = sub("set", "Replace it.", &znode_set);
  auto& ls_app = sub("ls", "Show a node's children.", &znode_ls);
  auto& create_app = sub("create", "Create a node.", &znode_create);
  auto& delete_app = sub("delete", "Delete a node.", &znode_delete);
  sub("stat", "Show a node's stat.", &znode_stat);
  auto& watch_app = sub("watch", "Show what happens to a node, until interrupted.", &znode_watch);
  sub("deleteall", "Delete a node and everything below it.", [](Command& asked, const ZnodeOptions& given) {
    ZnodeOptions all = given;
    all.recursive = true;
    return znode_delete(asked, all);
  });
  auto& get_acl_app = sub("getAcl", "Show a node's access list.", &znode_get_acl);
  auto& set_acl_app = sub("setAcl", "Replace it.", &znode_set_acl);
  set_acl_app.add_option("acl", options.acl, "scheme:id:perms, several separated by commas")->required();
  add_ensemble_verbs(command, options);
  for (auto* app : {&get_app, &set_app, &ls_app, &get_acl_app})
    app->add_flag("-s,--stat", options.with_stat, "show its stat, too");
  set_app.add_option("data", options.data, "")->required();
  create_app.add_option("data", options.data, "");
  create_app.add_option("acl", options.acl, "scheme:id:perms, several separated by commas")
      ->capture_default_str();
  create_app.add_flag("-s,--sequential", options.sequential, "append a sequence number to the name");
  create_app.add_flag("-e,--ephemeral", options.ephemeral, "delete the node when this command ends");
  create_app.add_flag("-c,--container", options.container, "delete the node after its last child is deleted");
  create_app.add_option("-t,--ttl", options.ttl,
                        "delete the node after this many milliseconds without a change");
  for (auto* app : {&set_app, &delete_app, &set_acl_app})
    app->add_option("-v,--version", options.version, "only if the node has this version");
  ls_app.add_flag("-R,--recursive", options.recursive, "include all descendants");
  delete_app.add_flag("-R,--recursive", options.recursive, "include all descendants, like zkCli's deleteall");
  watch_app.add_flag("-r,--recursive", options.recursive, "include all descendants");
  return command.run(std::move(args));
}

}  // namespace quorate::cli
