// The keyspaces of a pool: created, shown, changed and dropped.
#include <algorithm>
#include <cstdio>
#include <iostream>
#include <map>
#include <memory>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include "cli/cluster/pool.h"
#include "command/text/text.h"

namespace quorate::cli {
namespace {

using quoratepb::PoolKeyspace;

constexpr std::chrono::seconds time_to_elect{30};

std::vector<std::string> places_of(const PoolState& pool, const PoolKeyspace& keyspace) {
  std::vector<std::string> places;
  for (const auto& replica : keyspace.replicas()) {
    const std::string note = replica.stopped()             ? "stopped"
                             : replica.stage() == "voting" ? ""
                                                           : replica.stage();
    places.push_back(node_name(pool, replica.node()) + (note.empty() ? "" : " (" + note + ")"));
  }
  return places;
}

const PoolKeyspace& the_keyspace(const PoolState& pool) {
  if (pool.keyspaces().empty()) throw Failure{kError, "the keyspace was dropped meanwhile"};
  return pool.keyspaces(0);
}

int create_keyspace(const Command& command, const quoratepb::PoolCreate& create) {
  quoratepb::PoolChangeRequest request;
  *request.mutable_create() = create;
  const auto created = change_pool(command, request);
  // The password is told before the wait, which may fail. Scripts read it from the JSON.
  if (command.format() != Format::json && !created.login().empty()) {
    print(created.login() + "\n");
    if (!created.password().empty()) print("password " + created.password() + "\n");
  }
  // Another endpoint may answer, which has not heard of it yet.
  const PoolState pool = await_pool(
      command, create.name(),
      [](const PoolState& now) {
        return !now.keyspaces().empty() && now.keyspaces(0).leader() != 0 ? ""
                                                                          : "the keyspace has no leader yet";
      },
      time_to_elect);
  PoolKeyspace keyspace = the_keyspace(pool);
  keyspace.set_password(created.password());
  print(command.format() == Format::json
            ? json(keyspace) + "\n"
            : fmt::format("Keyspace {} created, with replicas at {}\nendpoints {}\n", keyspace.name(),
                          fmt::join(places_of(pool, keyspace), ", "), fmt::join(keyspace.addresses(), ",")));
  return kOk;
}

void confirm_drop(const std::string& name) {
  if (isatty(STDIN_FILENO) != 1)
    throw Failure{kBadArguments, "this erases all data of the keyspace: add --yes"};
  std::fprintf(stderr, "This erases all data of the keyspace, at every node. Type its name to go on: ");
  std::string typed;
  std::cin >> typed;
  if (typed != name) throw Failure{kError, "nothing was dropped"};
}

int drop_keyspace(const Command& command, const std::string& name, bool sure) {
  const auto pool = look_at_pool(*connect_to_pool(command), name);
  // The server tells why any other can not be dropped.
  const bool refused = pool && (pool->keyspaces().empty() || pool->keyspaces(0).from_file());
  if (!sure && !refused) confirm_drop(name);
  if (!sure && refused && pool->keyspaces().empty())
    throw Failure{kError, "there is no keyspace " + quote(name)};
  quoratepb::PoolChangeRequest request;
  request.set_drop(name);
  const auto response = change_pool(command, request);
  print(command.format() == Format::json ? json(response) + "\n" : "Keyspace " + name + " dropped\n");
  return kOk;
}

}  // namespace

void add_pool_verbs(Command& command) {
  struct Asked {
    std::string name;
    std::string model;
    std::string protocol;
    std::uint32_t port = 0;
    std::uint32_t replicas = 0;
    std::vector<std::string> settings;
    bool open = false;
    bool sure = false;
  };
  const auto asked = std::make_shared<Asked>();
  auto& create = command.sub("create", "Create one on a running cluster.", [&command, asked] {
    quoratepb::PoolCreate request;
    request.set_name(asked->name);
    request.set_model(asked->model);
    request.set_protocol(asked->protocol);
    request.set_port(asked->port);
    request.set_replicas(asked->replicas);
    request.set_open(asked->open);
    for (const auto& setting : asked->settings) request.add_settings(setting);
    return create_keyspace(command, request);
  });
  auto& drop = command.sub("drop", "Erase one, with all its data.",
                           [&command, asked] { return drop_keyspace(command, asked->name, asked->sure); });
  for (auto* app : {&create, &drop}) app->add_option("name", asked->name, "the keyspace")->required();
  create.add_option("--port", asked->port, "where every node serves it")
      ->required()
      ->check(CLI::Range(1, 65535));
  create.add_option("--model", asked->model, "its data model (etcd)");
  create.add_option("--protocol", asked->protocol, "its protocol (raft)");
  create.add_option("--replicas", asked->replicas, "how many nodes hold it (3); above 9 only by gossip")
      ->check(CLI::Range(1, 64));
  create.add_option("--set", asked->settings, "a key of [[keyspace]], such as quota=1GiB; repeatable")
      ->allow_extra_args(false)
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll)
      ->type_name("KEY=VALUE");
  create.add_flag("--open", asked->open, "give it no login, although the pool has one");
  drop.add_flag("--yes", asked->sure, "do not ask");
}

// The first four columns are those of a cluster without a pool.
int list_pool_keyspaces(const Command& command, const PoolState& pool) {
  if (command.format() == Format::json) {
    print(json(pool) + "\n");
    return kOk;
  }
  std::string lines;
  Table table({"NAME", "PROTOCOL", "GENERATION", "LEADER", "MODEL", "PORT", "REPLICAS"});
  for (const auto& keyspace : pool.keyspaces()) {
    const std::vector<std::string> cells{keyspace.name(),
                                         keyspace.protocol(),
                                         std::to_string(keyspace.generation()),
                                         keyspace.leader() == 0 ? "none" : node_name(pool, keyspace.leader()),
                                         keyspace.model(),
                                         std::to_string(keyspace.port()),
                                         fmt::format("{}", fmt::join(places_of(pool, keyspace), " "))};
    table.row(cells);
    lines += fmt::format("{}\n", fmt::join(cells, ", "));
  }
  print(command.format() == Format::table ? table.str() : lines);
  return kOk;
}

std::string describe_pool_keyspace(const PoolState& pool, const PoolKeyspace& keyspace) {
  std::string out =
      fmt::format("keyspace {}\nprotocol {}, generation {}{}\nleader {}{}\napplied {}\nmodel {}\n",
                  keyspace.name(), keyspace.protocol(), keyspace.generation(),
                  keyspace.next_protocol().empty() ? "" : ", on its way to " + keyspace.next_protocol(),
                  keyspace.leader() == 0 ? "none" : node_name(pool, keyspace.leader()),
                  keyspace.asleep() ? ", asleep" : "", keyspace.applied(), keyspace.model());
  out += fmt::format("replicas {} ({})\nendpoints {}\n", fmt::join(places_of(pool, keyspace), ", "),
                     keyspace.pinned() ? "pinned" : fmt::format("{} wanted", keyspace.wanted_replicas()),
                     fmt::join(keyspace.addresses(), ","));
  for (const auto& [key, value] :
       std::map<std::string, std::string>(keyspace.changes().begin(), keyspace.changes().end()))
    out += fmt::format("changed {}={}\n", key, value);
  for (const auto& [node, why] : keyspace.failures()) out += fmt::format("not served by {}: {}\n", node, why);
  if (!keyspace.settings().empty()) out += "\n" + keyspace.settings() + "\n";
  return out;
}

// It waits for a protocol, as without a pool. Replicas may take hours.
int amend_pool_keyspace(const Command& command, const quoratepb::PoolAmend& amend) {
  quoratepb::PoolChangeRequest request;
  *request.mutable_amend() = amend;
  change_pool(command, request);
  const PoolState pool = await_pool(
      command, amend.name(),
      [&](const PoolState& now) {
        const bool there = amend.protocol().empty() || the_keyspace(now).protocol() == amend.protocol();
        return there ? "" : "the keyspace still runs " + the_keyspace(now).protocol();
      },
      time_to_elect);
  const PoolKeyspace& keyspace = the_keyspace(pool);
  if (command.format() == Format::json) {
    print("{\"keyspace\":" + json(keyspace) + "}\n");
  } else if (!amend.protocol().empty()) {
    print(fmt::format("Keyspace {} is under {} now, generation {}\n", keyspace.name(), keyspace.protocol(),
                      keyspace.generation()));
  } else {
    print(keyspace.pinned() ? fmt::format("Keyspace {} keeps its members\n", keyspace.name())
                            : fmt::format("The pool gives keyspace {} {} replicas\n", keyspace.name(),
                                          keyspace.wanted_replicas()));
  }
  return kOk;
}

}  // namespace quorate::cli
