#include "zookeeper/verbs/export_zookeeper.h"

#include <cerrno>
#include <filesystem>

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include "command/command.h"
#include "command/new_file.h"
#include "command/text/text.h"
#include "storage/posix_disk.h"
#include "zookeeper/takeover/zookeeper_export.h"

namespace quorate::cli {
namespace {

namespace fs = std::filesystem;

struct ExportOptions {
  std::vector<std::string> sources;
  std::vector<std::string> logs;
  std::string keyspace;
  std::string to;
};

// ZooKeeper passes over a snapshot that is not whole, and starts empty. So its directory appears at once.
class StagedDirectory {
 public:
  explicit StagedDirectory(const fs::path& data) : data_(data), scratch_(data / "exporting") {
    if (fs::exists(data / name) && !fs::is_empty(data / name)) {
      throw Failure{kIo, (data / name).string() +
                             " holds data of ZooKeeper. Move it away, and also version-2 in dataLogDir"};
    }
    fs::remove_all(scratch_);
    fs::create_directories(scratch_ / name);
  }
  ~StagedDirectory() {
    std::error_code ignored;
    fs::remove_all(scratch_, ignored);
  }
  StagedDirectory(const StagedDirectory&) = delete;
  StagedDirectory& operator=(const StagedDirectory&) = delete;

  [[nodiscard]] const fs::path& scratch() const { return scratch_; }

  // Gives the path that the snapshot has in the end.
  [[nodiscard]] fs::path publish(const fs::path& snapshot, std::int64_t zxid) const {
    const fs::path file = fs::path(name) / fmt::format("snapshot.{:x}", zxid);
    fs::rename(snapshot, scratch_ / file);
    for (const fs::path& path : {scratch_ / file, scratch_ / name}) give_to_owner(path);
    sync(scratch_ / name);
    fs::rename(scratch_ / name, data_ / name);
    sync(data_);
    return data_ / file;
  }

 private:
  static constexpr const char* name = "version-2";

  // ZooKeeper runs as the owner of its dataDir, and writes below it.
  void give_to_owner(const fs::path& path) const {
    struct stat owner{};
    if (::geteuid() != 0 || ::stat(data_.c_str(), &owner) != 0) return;
    if (::lchown(path.c_str(), owner.st_uid, owner.st_gid) != 0)
      throw fs::filesystem_error("chown", path, std::error_code(errno, std::generic_category()));
  }
  static void sync(const fs::path& directory) {
    if (const auto synced = storage::sync_directory_at(directory.string()); !synced)
      throw Failure{kIo, synced.error().what};
  }

  fs::path data_;
  fs::path scratch_;
};

int export_to_zookeeper(const Command& command, const ExportOptions& options) {
  if (!options.logs.empty() && options.logs.size() != options.sources.size())
    throw Failure{kBadArguments, "give a --log-dir for each data directory, in the same order, or none"};
  std::vector<server::takeover::ExportSource> sources;
  for (std::size_t i = 0; i < options.sources.size(); ++i)
    sources.push_back({options.sources[i], options.logs.empty() ? "" : options.logs[i]});
  const StagedDirectory staged(options.to);
  const fs::path unnamed = staged.scratch() / "snapshot";
  NewFile snapshot(unnamed.string());
  const auto made = server::takeover::export_zookeeper(
      sources, {.keyspace = options.keyspace,
                .scratch = staged.scratch().string(),
                .write = [&](std::string_view bytes) { snapshot.write(bytes); },
                .warn = print_warning});
  if (!made) throw Failure{kIo, made.error()};
  snapshot.publish();
  const std::string path = staged.publish(unnamed, made->zxid).string();
  if (command.format() == Format::json) {
    print(fmt::format("{{\"path\":{},\"from\":{},\"zxid\":{},\"nodes\":{},\"sessions\":{},\"servers\":{}}}\n",
                      json_string(path), json_string(made->from), made->zxid, made->nodes, made->sessions,
                      json_string(made->servers)));
    return kOk;
  }
  print(fmt::format("Saved {} nodes and {} sessions from {} at {}\n", made->nodes, made->sessions, made->from,
                    path));
  if (!made->servers.empty()) {
    print("Give every server this version-2 in place of its old ones, before any of them starts:\n" +
          made->servers + "\n");
  }
  return kOk;
}

}  // namespace

int export_data(std::vector<std::string> args) {
  Command command(
      "export", "Give the data to another server.",
      R"(zookeeper: writes a snapshot that ZooKeeper 3.4 to 3.9 starts from, with the nodes, their stats and access
lists, and the sessions. Stop all servers first, and bring the data directories of a majority to one place.
They stay as they are. Copy the new version-2 into the dataDir of every server.

A file of `quorate znode snapshot` may stand in place of the directories. It lacks what was written later.

EXAMPLES
  quorate export zookeeper zk1/data zk2/data zk3/data --to back     then copy back/version-2
  quorate export zookeeper tree.db --to back)");
  ExportOptions options;
  auto& app = command.sub("zookeeper", "Go back to ZooKeeper.", [&] {
    try {
      return export_to_zookeeper(command, options);
    } catch (const fs::filesystem_error& error) {
      throw Failure{kIo, error.path1().string() + ": " + error.code().message()};
    }
  });
  app.add_option("directory", options.sources, "the servers' data directories (dataDir)")->required();
  app.add_option("--log-dir", options.logs, "their dataLogDir, if it differs from dataDir")->type_name("DIR");
  app.add_option("--to", options.to, "make version-2 in this directory")->type_name("DIR")->required();
  app.add_option("--keyspace", options.keyspace, "which keyspace, if there are several")->type_name("NAME");
  return command.run(std::move(args));
}

}  // namespace quorate::cli
