// `quorate recover`: shows what a new cluster would keep of the surviving directories, asks, and makes it.
#include <cstdio>
#include <filesystem>
#include <iostream>
#include <optional>

#include <fmt/format.h>

#include "cli/server_verbs.h"
#include "command/command.h"
#include "command/help/help.h"
#include "process/ownership.h"
#include "recovery/exchange.h"
#include "recovery/new_cluster.h"
#include "server/logless.h"
#include "server/models.h"

namespace quorate::cli {
namespace {

const char* const recover_notes =
    R"(Use it when a majority is lost for good. Stop all nodes first, and copy the directories of the other survivors to
this machine. They are only read. Each keyspace and each shard is taken from the directory that is furthest.

One node goes on: that of --config, else that of --data-dir, else that of the first DIR. It becomes the only member
of a new cluster, which refuses the old members. Its old data moves to old-cluster in its directory.
docs/guide/recovery.md tells when to use this command, and how the cluster grows again.

EXIT STATUS
  0 recovered, or --dry-run   1 not possible, or not agreed to   2 wrong usage

EXAMPLES
  quorate recover --config node1.toml --dry-run
  quorate recover --config node1.toml /mnt/node2 /mnt/node4     with the data of two more survivors
  quorate recover /var/lib/quorate                              a node of --join, or of etcd's flags)";

struct RecoverFlags {
  std::string config;
  recovery::Location node{};
  std::vector<std::string> directories;
  bool yes = false;
  bool dry_run = false;
  bool log_is_lost = false;
};

void print_section(const char* heading, const std::vector<std::string>& lines) {
  if (lines.empty()) return;
  fmt::print("\n{}\n", heading);
  for (const std::string& line : lines) fmt::print("  {}\n", line);
}

void print_plan(const recovery::Plan& plan) {
  fmt::print("DIRECTORIES\n");
  for (const std::string& source : plan.sources) fmt::print("  {}\n", source);
  fmt::print("\nKEYSPACES\n");
  for (const auto& [title, findings] : plan.keyspaces) {
    fmt::print("  {}\n    Keeps {}.\n", title, findings.kept.empty() ? "nothing" : findings.kept);
    for (const std::string& loss : findings.losses) fmt::print("    {}\n", loss);
  }
  print_section("DAMAGED OR MISSING", plan.objections);
  print_section("TAKE CARE", plan.cautions);
}

bool operator_agrees(const std::string& directory) {
  fmt::print("\nMake {} the only member of a new cluster? Type yes: ", directory);
  std::fflush(stdout);
  std::string answer;
  std::getline(std::cin, answer);
  return answer == "yes" || answer == "y";
}

recovery::Request request_of(const RecoverFlags& flags, const std::optional<server::Config>& config) {
  recovery::Request request{
      .node = flags.node, .log_may_be_lost = flags.log_is_lost, .dry_run = flags.dry_run};
  if (config) {
    request.config = &*config;
    request.node = {config->data, config->log_directory};
    if (config->site.witness) throw std::runtime_error("a witness has no state to go on with");
  }
  if (request.node.data.empty()) request.node.data = flags.directories.front();
  for (const std::string& directory : flags.directories) {
    const auto is_it = [&directory](const recovery::Location& known) {
      std::error_code ignored;
      return std::filesystem::equivalent(known.data, directory, ignored) || known.data == directory;
    };
    if (!is_it(request.node) && std::ranges::none_of(request.others, is_it))
      request.others.push_back({directory});
  }
  return request;
}

int run_recovery(const RecoverFlags& flags) {
  std::optional<server::Config> config;
  if (!flags.config.empty()) {
    auto read = server::read_config(flags.config, server::protocol_names(), server::data_model_names());
    if (!read) throw std::runtime_error(read.error());
    config = *std::move(read);
  }
  const recovery::Request request = request_of(flags, config);
  const std::string& data = request.node.data;
  std::optional<server::OwnerKeeper> owner;
  if (!flags.dry_run) owner.emplace(data, request.node.log);
  const recovery::DirectoryLock lock(data);
  if (recovery::exchange_stage(request.node) == recovery::ExchangeStage::interrupted) {
    if (!flags.dry_run) recovery::finish_exchange(request.node);
    fmt::print("A recovery of {} was interrupted after it had made the new data. {}\n", data,
               flags.dry_run ? "Without --dry-run it is finished." : "It is finished now: start the node.");
    return 0;
  }
  recovery::NewCluster cluster(request);
  print_plan(cluster.plan());
  if (flags.dry_run) {
    fmt::print("\nNothing was changed.\n");
    return 0;
  }
  if (!flags.yes && !operator_agrees(data))
    throw std::runtime_error("nothing was changed. Answer yes, or give --yes");
  cluster.carry_out();
  fmt::print("\nRecovered: {} is the only member of a new cluster.", data);
  const std::string old = data + "/" + recovery::old_data;
  fmt::print("{}\n", std::filesystem::exists(old) ? " Its old data is in " + old + "." : "");
  std::vector<std::string> steps = cluster.plan().next_steps;
  steps.insert(steps.begin(), config ? "Start this node: `quorate serve --config " + flags.config + "`."
                                     : "Start this node with the same command as before.");
  print_section("NEXT", steps);
  return 0;
}

}  // namespace

int recover(std::vector<std::string> args) {
  CLI::App app("Make a new cluster from the data directories that are left of one.", "quorate recover");
  app.footer(recover_notes);
  app.formatter(std::make_shared<HelpPage>());
  RecoverFlags flags;
  app.add_option("DIR", flags.directories, "the data directories of stopped nodes")->type_name("");
  auto* config = app.add_option("--config,-c", flags.config, "the configuration of the node that goes on")
                     ->type_name("FILE");
  app.add_option("--data-dir,--data", flags.node.data, "its data directory, if it has no configuration file")
      ->excludes(config)
      ->type_name("DIR");
  app.add_option("--wal-dir", flags.node.log, "the directory of its log, if that is not below the data's")
      ->excludes(config)
      ->type_name("DIR");
  auto* yes = app.add_flag("--yes,-y", flags.yes, "do not ask");
  app.add_flag("--dry-run", flags.dry_run, "only show what would be kept and lost")->excludes(yes);
  app.add_flag("--log-is-lost", flags.log_is_lost, "take the flushed states of a directory that has no log");
  if (const auto ended = ended_by_words(app, std::move(args))) return *ended;
  if (flags.config.empty() && flags.node.data.empty() && flags.directories.empty()) {
    fmt::print(stderr,
               "quorate recover: name a configuration (--config FILE) or a data directory; see --help\n");
    return 2;
  }
  try {
    return run_recovery(flags);
  } catch (const std::runtime_error& error) {
    std::fflush(stdout);
    fmt::print(stderr, "quorate recover: {}\n", error.what());
    return 1;
  }
}

}  // namespace quorate::cli
