// The nodes of a pool: listed, let in, drained and removed.
#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cli/cluster/policy.h"
#include "cli/cluster/pool.h"
#include "client/etcd.h"
#include "command/operator.h"
#include "command/text/text.h"
#include "command/verbs.h"

namespace quorate::cli {
namespace {

using ChangeRequest = quoratepb::PoolChangeRequest;

// To look must change nothing, so this founds no pool.
int list_nodes(const Command& command) {
  Reached own = reach(command);
  const bool may_have_pool = !own.has_admin || own.about.guards_pool() || !own.about.pool_keyspace().empty();
  const auto cluster = may_have_pool ? connect_to_pool(command) : std::move(own.client);
  PoolState pool = may_have_pool ? survey_pool(*cluster) : PoolState();
  if (!pool.founded()) {
    const auto listed = expect(cluster->call(client::rpc::member_list, etcdserverpb::MemberListRequest()));
    for (const auto& member : listed.members()) {
      auto& node = *pool.add_nodes();
      node.set_id(member.id());
      node.set_name(member.name());
      *node.mutable_peer_urls() = member.peerurls();
    }
  }
  if (command.format() == Format::json) {
    pool.clear_keyspaces();
    print(json(pool) + "\n");
    return kOk;
  }
  Table table({"NAME", "ID", "STATE", "ZONE", "PEER ADDRESS", "REPLICAS", "LEADS", "AWAKE", "REQUESTS/S"});
  for (const auto& node : pool.nodes()) {
    const auto figure = [](bool known, std::uint64_t value) { return known ? std::to_string(value) : "-"; };
    const std::string duty = node.duty() == "active" || !pool.founded() ? "" : ", " + node.duty();
    table.row({node.name(), hex(node.id()), pool.founded() ? node.state() + duty : "member", node.zone(),
               fmt::format("{}", fmt::join(node.peer_urls(), ",")), figure(pool.founded(), node.replicas()),
               figure(node.answered(), node.leads()), figure(node.answered(), node.awake()),
               figure(node.answered(), node.requests_a_second())});
  }
  print(table.str());
  if (may_have_pool && !pool.founded())
    print("The cluster has no pool yet: `quorate node token` or `quorate keyspace create` founds one.\n");
  return kOk;
}

int print_token(const Command& command, bool renew) {
  ChangeRequest request;
  request.set_token(renew);
  const auto response = change_pool(command, request);
  print((command.format() == Format::json ? json(response) : response.token()) + "\n");
  return kOk;
}

std::string left_at(const PoolState& pool, std::uint64_t id, bool removal) {
  const auto node = std::ranges::find(pool.nodes(), id, &quoratepb::PoolNode::id);
  if (node == pool.nodes().end()) return {};
  if (node->replicas() == 0) return removal ? "the node is about to be removed" : "";
  std::vector<std::string> names;
  const auto note = [&](const quoratepb::PoolKeyspace& keyspace) {
    if (names.size() < 3 && std::ranges::count(keyspace.replicas(), id, &quoratepb::PoolReplica::node) != 0)
      names.push_back(keyspace.name() + (keyspace.leader() == 0 ? " (it has no leader)" : ""));
  };
  std::ranges::for_each(pool.keyspaces(), note);
  note(pool.directory());
  return fmt::format("{} replicas are left: {}{}", node->replicas(), fmt::join(names, ", "),
                     node->replicas() > 3 ? ", ..." : "");
}

// A node that is removed stops. If it is the endpoint, the last answer is that it holds nothing.
int set_duty(const Command& command, const ChangeRequest& request, const std::string& name, bool waits) {
  const auto response = change_pool(command, request);
  const bool removal = request.has_remove();
  if (waits && !request.has_resume())
    await_pool(
        command, {}, [&](const PoolState& pool) { return left_at(pool, response.node(), removal); },
        std::nullopt);
  const char* outcome = request.has_resume() ? "takes replicas again"
                        : !waits             ? "gives its replicas away"
                        : removal            ? "is removed"
                                             : "holds no replica";
  print(command.format() == Format::json ? json(response) + "\n"
                                         : fmt::format("Node {} {}\n", name, outcome));
  return kOk;
}

}  // namespace

int nodes(std::vector<std::string> args) {
  Command command(
      "nodes", "The nodes of the cluster: state, zone, replicas and load.",
      "It tells what the endpoint knows, so it works without a quorum.\n\nEXAMPLES\n  quorate nodes");
  return command.run(std::move(args), [&] { return list_nodes(command); });
}

int node_verb(std::vector<std::string> args) {
  Command command("node", "Let nodes in, and take them out: token, policy, drain, resume, remove.",
                  R"(EXAMPLES
  quorate node token                            for `quorate serve --join`
  quorate node policy                           who may be a node
  quorate node policy --admit token             a certificate alone lets no node in
  quorate node policy --revoke old.pem          no node accepts this certificate any more
  quorate node drain n2                         move its replicas to other nodes, and wait for that
  quorate node resume n2                        let it take replicas again
  quorate node remove n2                        drain it, and forget it; it stops)");
  std::string name;
  bool renew = false;
  bool no_wait = false;
  command
      .sub("token", "Print the token that lets a new node join.", [&] { return print_token(command, renew); })
      .add_flag("--renew", renew, "make a new one; nodes that have joined stay");
  add_policy_verb(command);
  const auto verb = [&](const char* word, const char* summary,
                        void (*set)(ChangeRequest&, const std::string&)) -> CLI::App& {
    auto& app = command.sub(word, summary, [&, set] {
      ChangeRequest request;
      set(request, name);
      return set_duty(command, request, name, !no_wait);
    });
    app.add_option("name", name, "the node, by its name or id")->required();
    return app;
  };
  verb("drain", "Move all replicas off a node.", [](ChangeRequest& to, const std::string& it) {
    to.set_drain(it);
  }).add_flag("--no-wait", no_wait, "return when the moves have begun");
  verb("resume", "Let a drained node take replicas again.",
       [](ChangeRequest& to, const std::string& it) { to.set_resume(it); });
  verb("remove", "Take a node out for good, be it alive or dead.",
       [](ChangeRequest& to, const std::string& it) { to.set_remove(it); })
      .add_flag("--no-wait", no_wait, "return when the moves have begun");
  return command.run(std::move(args));
}

}  // namespace quorate::cli
