#include "zookeeper/verbs/import_zookeeper.h"

#include <memory>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "command/snapshot_files.h"
#include "command/text/printers.h"
#include "command/text/text.h"
#include "process/ownership.h"
#include "server/restore.h"
#include "zookeeper/takeover/zookeeper_import.h"

namespace quorate::cli {
namespace {

using server::takeover::ZookeeperDirectory;
using server::takeover::ZookeeperImport;

struct Options {
  std::vector<std::string> directories;
  std::vector<std::string> logs;
  RestoreOptions node;  // its configuration alone
  bool incomplete = false;
  bool dry_run = false;
};

std::vector<ZookeeperDirectory> directories_of(const Options& options) {
  if (!options.logs.empty() && options.logs.size() != options.directories.size())
    throw Failure{kBadArguments, "give a --log-dir for each data directory, in the same order, or none"};
  std::vector<ZookeeperDirectory> all;
  for (std::size_t i = 0; i < options.directories.size(); ++i)
    all.push_back({options.directories[i], options.logs.empty() ? "" : options.logs[i]});
  return all;
}

void tell(const Command& command, const server::Config& config, const ZookeeperImport& taken, bool dry_run) {
  if (command.format() == Format::json) {
    print(
        fmt::format("{{\"data\":{},\"from\":{},\"zxid\":{},\"nodes\":{},\"sessions\":{},\"transactions\":{},"
                    "\"servers\":{},\"found\":{}}}\n",
                    json_string(config.data), json_string(taken.from), taken.zxid, taken.nodes,
                    taken.sessions, taken.transactions, taken.voters, taken.found));
    return;
  }
  print(
      fmt::format("{} {} nodes and {} sessions from {}, up to transaction {:#x}: snapshot {:#x}, and {} "
                  "transactions behind it\n",
                  dry_run ? "Would take" : "Took", taken.nodes, taken.sessions, taken.from, taken.zxid,
                  taken.snapshot, taken.transactions));
  if (config.members.size() > 1 && !dry_run) {
    print(fmt::format("Do the same for each of the {} members, from the same directories; then start them.\n",
                      config.members.size()));
  }
}

int run(const Command& command, const Options& options) {
  const server::Config config = configuration(options.node);
  const server::OwnerKeeper owner(config.data, config.log_directory);
  const auto taken = server::takeover::import_zookeeper(config, directories_of(options),
                                                        {.keyspace = options.node.keyspace,
                                                         .incomplete = options.incomplete,
                                                         .dry_run = options.dry_run,
                                                         .warn = print_warning});
  if (!taken) throw Failure{kIo, taken.error()};
  if (const auto missing = options.dry_run ? "" : server::unrestored(config); !missing.empty())
    print_warning(missing);
  tell(command, config, *taken, options.dry_run);
  return kOk;
}

}  // namespace

void add_zookeeper_import(Command& command) {
  const auto options = std::make_shared<Options>();
  auto& app = command.sub("zookeeper", "Take over from ZooKeeper.",
                          [&command, options] { return run(command, *options); });
  app.add_option("directory", options->directories, "its servers' data directories (dataDir)")->required();
  app.add_option("--log-dir", options->logs, "their dataLogDir; the node's own is read from its zoo.cfg")
      ->type_name("DIR");
  app.add_option("--config,-c", options->node.config, "the node's configuration: a zoo.cfg or a TOML file")
      ->type_name("FILE")
      ->required();
  app.add_option("--keyspace", options->node.keyspace, "which of its keyspaces, if there are several")
      ->type_name("NAME");
  app.add_flag("--incomplete", options->incomplete, "take the tree even if transactions are missing");
  app.add_flag("--dry-run", options->dry_run, "check the files and warn, but write nothing");
}

}  // namespace quorate::cli
