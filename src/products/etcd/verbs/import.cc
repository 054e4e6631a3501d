#include "etcd/verbs/import.h"

#include <cstdio>
#include <filesystem>

#include <fmt/format.h>

#include "command/new_file.h"
#include "command/snapshot_files.h"
#include "command/text/text.h"
#include "consul/verbs/import_consul.h"
#include "etcd/takeover/etcd_import.h"
#include "process/ownership.h"
#include "zookeeper/verbs/import_zookeeper.h"

namespace quorate::cli {
namespace {

struct ImportOptions {
  std::vector<std::string> directories;
  std::vector<std::string> logs;
  std::string release;
  std::string to;
  RestoreOptions node;
};

// A snapshot that is of no use once the node has been made from it.
std::string beside_the_node(const std::string& directory) {
  std::error_code error;
  std::filesystem::create_directories(directory, error);
  if (error) throw Failure{kIo, fmt::format("cannot create {}: {}", directory, error.message())};
  return directory + "/imported.db";
}

class Removed {  // at the end, however that comes
 public:
  explicit Removed(std::string path) : path_(std::move(path)) {}
  ~Removed() {
    std::error_code ignored;
    std::filesystem::remove(path_, ignored);
  }
  Removed(const Removed&) = delete;
  Removed& operator=(const Removed&) = delete;

 private:
  std::string path_;
};

void warn_of_minority(const server::takeover::Imported& taken) {
  std::fprintf(
      stderr,
      "Warning: the data of %zu of %zu members are here, which is no majority. What was written while %s "
      "lagged behind the others may be missing. Name the directories of more members, if there are any.\n",
      taken.found, taken.members, taken.from.c_str());
}

std::vector<server::takeover::EtcdDirectory> etcd_directories(const ImportOptions& options) {
  if (!options.logs.empty() && options.logs.size() != options.directories.size())
    throw Failure{kBadArguments, "give a --log-dir for each data directory, in the same order, or none"};
  std::vector<server::takeover::EtcdDirectory> all;
  for (std::size_t i = 0; i < options.directories.size(); ++i)
    all.push_back({options.directories[i], options.logs.empty() ? "" : options.logs[i]});
  return all;
}

server::takeover::Imported save(const ImportOptions& options, const std::string& file) {
  const auto release = server::takeover::EtcdRelease::parse(options.release);
  if (!release && !options.release.empty())
    throw Failure{kBadArguments,
                  "--etcd-version: give a release from 3.4 on with all three numbers, such as 3.5.21"};
  NewFile snapshot(file);
  auto taken = server::takeover::import_etcd(etcd_directories(options), release, file + ".scratch",
                                             [&](std::string_view bytes) { snapshot.write(bytes); });
  if (!taken) throw Failure{kIo, taken.error()};
  snapshot.publish();
  if (!taken->majority()) warn_of_minority(*taken);
  return std::move(*taken);
}

int begin_node(const Command& command, const CLI::App& app, ImportOptions& options) {
  const server::Config config = configuration(options.node);
  const server::OwnerKeeper owner(config.data, config.log_directory);
  options.node.path = beside_the_node(config.data);
  const Removed afterwards(options.node.path);
  (void)save(options, options.node.path);
  return restore_snapshot(command, app, options.node);
}

int import_from_etcd(const Command& command, const CLI::App& app, ImportOptions& options) {
  if (names_node(app) == !options.to.empty()) {
    throw Failure{kBadArguments,
                  "name the output: a node's data directory (--config FILE, or --name and --data-dir), or a "
                  "snapshot (--to FILE)"};
  }
  if (options.to.empty()) return begin_node(command, app, options);
  const auto taken = save(options, options.to);
  for (const auto& warning : taken.warnings) print_warning(warning);
  if (command.format() == Format::json) {
    print(fmt::format("{{\"path\":{},\"revision\":{},\"from\":{},\"members\":{},\"found\":{}}}\n",
                      json_string(options.to), taken.revision, json_string(taken.from), taken.members,
                      taken.found));
  } else {
    print(fmt::format("Saved revision {} of {} at {}. Begin each member with it: quorate snapshot restore\n",
                      taken.revision, taken.from, options.to));
  }
  return kOk;
}

}  // namespace

int import_data(std::vector<std::string> args) {
  Command command(
      "import", "Take over the data of another server.",
      R"(etcd: reads the data directories of an etcd cluster, 3.4 to 3.7, and changes nothing in them. Stop etcd
first. Keys, revisions, history, leases, users and roles are taken over; the members are those named here.

Of a cluster of three, bring the directories of all, or of two, to one place. The history is taken that these
members would go on with: of a majority, nothing is missing that was ever acknowledged. Save it with --to,
and begin each member of the new cluster with that file, so that all begin alike.

zookeeper: likewise from the data directories of ZooKeeper's servers, 3.3 to 3.9. Nodes, their versions and
zxids, access lists and sessions are taken over, for a keyspace with model = "zookeeper". It is run for each
member, from the same directories.

consul: writes the keys in a file of `consul kv export` to a running keyspace with model = "consul".

EXAMPLES
  quorate import etcd /var/lib/etcd --name default --data-dir /var/lib/etcd   one node, beside etcd's data
  quorate import etcd n1.etcd n2.etcd n3.etcd --to state.db                   a cluster; then, for each member:
  quorate snapshot restore state.db --config node1.toml
  quorate import zookeeper zk1/data zk2/data zk3/data --config zoo.cfg        then: quorate serve --config zoo.cfg
  quorate import consul keys.json --endpoints 127.0.0.1:8500)");
  ImportOptions options;
  CLI::App* app = nullptr;
  app =
      &command.sub("etcd", "Take over from etcd.", [&] { return import_from_etcd(command, *app, options); });
  app->add_option("directory", options.directories, "its data directories (--data-dir)")->required();
  app->add_option("--log-dir", options.logs, "their --wal-dir, if etcd had one")->type_name("DIR");
  app->add_option("--to", options.to, "save a snapshot there")->type_name("FILE");
  app->add_option("--etcd-version", options.release,
                  "what etcd --version says; releases check different rights")
      ->type_name("X.Y.Z");
  add_node_options(*app, options.node);
  add_zookeeper_import(command);
  add_consul_import(command);
  return command.run(std::move(args));
}

}  // namespace quorate::cli
