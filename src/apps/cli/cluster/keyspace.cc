// Which keyspaces there are, and under which protocols; and changing that while they run.
#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "api/proto/keyspaces.pb.h"
#include "cli/cluster/keyspace_settings.h"
#include "cli/cluster/pool.h"
#include "client/etcd.h"
#include "command/operator.h"
#include "command/text/printers.h"
#include "command/text/text.h"
#include "command/verbs.h"
#include "config/tolerance.h"
#include "registry/registry.h"

namespace quorate::cli {
namespace {

constexpr client::Rpc<quoratepb::KeyspaceListRequest, quoratepb::KeyspaceListResponse> list_rpc{
    "/quoratepb.Keyspaces/List", true};
// Asked for twice, it is done once: the second finds the protocol there.
constexpr client::Rpc<quoratepb::SetProtocolRequest, quoratepb::SetProtocolResponse> set_rpc{
    "/quoratepb.Keyspaces/SetProtocol", true};

std::vector<std::string> cells(const quoratepb::Keyspace& keyspace) {
  return {keyspace.name(), keyspace.protocol(), std::to_string(keyspace.generation()),
          keyspace.leader() == 0 ? "none" : fmt::format("{:x}", keyspace.leader())};
}

// The port that runs the pool knows all keyspaces. Whoever is not let in there still sees the endpoint's own.
std::unique_ptr<client::Client> connect_to_best_informed(const Command& command) {
  Reached own = reach(command);
  if (own.about.pool_url().empty()) return std::move(own.client);
  try {
    Reached pool = reach_pool(command);
    if (pool.client->call(list_rpc, quoratepb::KeyspaceListRequest())) return std::move(pool.client);
  } catch (const Failure&) {
    return std::move(own.client);
  }
  return std::move(own.client);
}

int list_keyspaces(Command& command) {
  const auto cluster = connect_to_best_informed(command);
  if (const auto pool = look_at_pool(*cluster)) return list_pool_keyspaces(command, *pool);
  const auto response = expect(cluster->call(list_rpc, quoratepb::KeyspaceListRequest()));
  if (command.format() == Format::json) {
    print(json(response) + "\n");
    return kOk;
  }
  std::string lines;
  Table table({"NAME", "PROTOCOL", "GENERATION", "LEADER"});
  for (const auto& keyspace : response.keyspaces()) {
    table.row(cells(keyspace));
    lines += fmt::format("{}\n", fmt::join(cells(keyspace), ", "));
  }
  print(command.format() == Format::table ? table.str() : lines);
  return kOk;
}

int show_keyspace(Command& command, const std::string& name) {
  const auto cluster = connect_to_best_informed(command);
  if (const auto pool = look_at_pool(*cluster, name); pool && !pool->keyspaces().empty()) {
    const auto& keyspace = pool->keyspaces(0);
    print(command.format() == Format::json ? json(keyspace) + "\n" : describe_pool_keyspace(*pool, keyspace));
    return kOk;
  }
  const auto response = expect(cluster->call(list_rpc, quoratepb::KeyspaceListRequest()));
  const auto found = std::ranges::find(response.keyspaces(), name, &quoratepb::Keyspace::name);
  if (found == response.keyspaces().end()) throw Failure{kError, "there is no keyspace '" + name + "'"};
  if (command.format() == Format::json) {
    print(json(*found) + "\n");
    return kOk;
  }
  std::string out =
      fmt::format("keyspace {}\nprotocol {}, generation {}\nleader {}\napplied {}\n", found->name(),
                  found->protocol(), found->generation(), cells(*found).back(), found->applied());
  for (const auto& past : found->past())
    out += fmt::format("before, up to entry {}: {}\n", past.end(), past.protocol());
  out += fmt::format("may be set to: {}\n", fmt::join(response.protocols(), ", "));
  print(out);
  return kOk;
}

// The members are those of the endpoint's keyspace. A question that is refused is no reason to hold the
// change up: the servers warn in their logs too.
std::string lost_tolerance(client::Client& cluster, const std::string& name, const std::string& protocol) {
  const auto all = cluster.call(list_rpc, quoratepb::KeyspaceListRequest());
  if (!all && all.error().code != client::Code::unavailable) return {};
  const auto keyspaces = expect(all).keyspaces();
  const auto found = std::ranges::find(keyspaces, name, &quoratepb::Keyspace::name);
  if (found == keyspaces.end()) return {};
  const auto before = registry::find(found->protocol());
  const auto after = registry::find(protocol);
  const auto members = cluster.call(client::rpc::member_list, pb::MemberListRequest());
  if (!before || !after || !members) return {};
  const auto voters =
      static_cast<std::size_t>(std::ranges::count(members->members(), false, &pb::Member::islearner));
  return server::tolerance_warning({(*before)->faults == FaultModel::byzantine, voters},
                                   {(*after)->faults == FaultModel::byzantine, voters});
}

// A protocol alone needs no pool, and founds none.
int set_keyspace(Command& command, const quoratepb::PoolAmend& amend) {
  const std::string& name = amend.name();
  const std::string& protocol = amend.protocol();
  const bool places = amend.replicas() != 0 || amend.pin() != quoratepb::PoolAmend::AS_IT_IS;
  if (!amend.settings().empty() || !amend.unset().empty()) {
    if (places || !protocol.empty())
      throw Failure{kBadArguments,
                    "change settings in one command, and the protocol or the replicas in another"};
    change_settings(command, amend);
    print(command.format() == Format::json ? "{}\n" : "Keyspace " + name + " has the new settings\n");
    return kOk;
  }
  if (!places && protocol.empty())
    throw Failure{kBadArguments, "say what to set: --protocol, --replicas, --pinned, --movable or --set"};
  if (places || look_at_pool(*connect_to_best_informed(command), name))
    return amend_pool_keyspace(command, amend);
  Reached own = reach(command);
  const auto cluster = own.about.keyspace() == name ? std::move(own.client) : connect_to_pool(command);
  if (const auto warning = lost_tolerance(*cluster, name, protocol); !warning.empty()) print_warning(warning);
  quoratepb::SetProtocolRequest request;
  request.set_keyspace(name);
  request.set_protocol(protocol);
  const auto response = expect(cluster->call(set_rpc, request));
  if (command.format() == Format::json) {
    print(json(response) + "\n");
  } else {
    print(fmt::format("Keyspace {} is under {} now, generation {}\n", name, response.keyspace().protocol(),
                      response.keyspace().generation()));
  }
  return kOk;
}

}  // namespace

int keyspace(std::vector<std::string> args) {
  Command command("keyspace", "The keyspaces of a cluster: list, show, create, set, drop.", R"(EXAMPLES
  quorate keyspace list -w table
  quorate keyspace show default                 with its former and available protocols
  quorate keyspace set default --protocol paxos
                                                switch all members while they serve clients
  quorate keyspace set default --set quota=4GiB change a setting while it runs
  quorate keyspace create orders --port 2400    every node serves it there; three hold it
  quorate keyspace create jobs --port 2401 --model zookeeper --protocol zab --replicas 5
  quorate keyspace drop orders                  asks first)");
  std::string name;
  std::string protocol;
  command.sub("list", "Show the keyspaces and their protocols.", [&] { return list_keyspaces(command); });
  auto& show_app = command.sub("show", "Show one.", [&] { return show_keyspace(command, name); });
  std::uint32_t replicas = 0;
  bool pinned = false;
  bool movable = false;
  using Amend = quoratepb::PoolAmend;
  Amend amend;
  auto& set_app = command.sub("set", "Change its settings, its protocol, or where its replicas are.", [&] {
    amend.set_name(name);
    amend.set_protocol(protocol);
    amend.set_replicas(replicas);
    amend.set_pin(pinned ? Amend::PINNED : movable ? Amend::MOVABLE : Amend::AS_IT_IS);
    return set_keyspace(command, amend);
  });
  for (auto* app : {&show_app, &set_app}) app->add_option("name", name, "the keyspace")->required();
  set_app.add_option("--protocol", protocol, "the new protocol");
  set_app.add_option("--replicas", replicas, "how many nodes hold it; above 9 only by gossip")
      ->check(CLI::Range(1, 64));
  auto* pin = set_app.add_flag("--pinned", pinned, "the pool leaves its members alone");
  set_app.add_flag("--movable", movable, "the pool moves it off nodes that drain or stay dead")
      ->excludes(pin);
  add_setting_flags(set_app, amend);
  add_pool_verbs(command);
  return command.run(std::move(args));
}

}  // namespace quorate::cli
