#include "server/foreign_data.h"

#include <filesystem>
#include <system_error>

namespace quorate::server {
namespace {

namespace fs = std::filesystem;

bool has_file_like(const fs::path& directory, const std::string& prefix, const std::string& suffix) {
  std::error_code error;
  fs::directory_iterator found(directory, error);
  for (const fs::directory_iterator end; !error && found != end; found.increment(error)) {
    const auto name = found->path().filename().string();
    if (name.starts_with(prefix) && name.ends_with(suffix)) return true;
  }
  return false;
}

// The words that take etcd's data over and leave the rest as it is configured.
std::string import_command(const Config& config) {
  const std::string command = "quorate import etcd " + config.data;
  if (config.source != "flags") return command + " --config " + config.source;
  std::string members;
  for (const auto& [id, info] : config.members) {
    for (const auto& url : info.peer_urls) members += (members.empty() ? "" : ",") + info.name + "=" + url;
  }
  std::string own;
  for (const auto& url : config.peer_urls) own += (own.empty() ? "" : ",") + url;
  return command + " --data-dir " + config.data + " --name " + config.name + " --initial-cluster " + members +
         " --initial-advertise-peer-urls " + own + " --initial-cluster-token " + config.cluster;
}

}  // namespace

std::string foreign_data(const Config& config) {
  const fs::path data = config.data;
  std::error_code ignored;
  for (const fs::path& log : {data / "member" / "wal", fs::path(config.log_directory)}) {
    const bool state =
        log.parent_path() == data / "member" && fs::exists(data / "member" / "snap" / "db", ignored);
    if (state || has_file_like(log, "", ".wal")) {
      return "the directory " + (state ? (data / "member").string() : log.string()) +
             " holds data of etcd. This command imports it without changing it: " + import_command(config) +
             (config.members.size() < 2 ? ""
                                        : " (for a cluster, name the directories of all members and restore "
                                          "each member from the result: quorate import --help)");
    }
  }
  if (has_file_like(data / "version-2", "snapshot.", "") || has_file_like(data / "version-2", "log.", "")) {
    return "the directory " + (data / "version-2").string() +
           " holds data of ZooKeeper. This command imports it without changing it: quorate import "
           "zookeeper " +
           config.data + " --config " + config.source +
           (config.members.size() < 2 ? "" : " (of several servers, name the directories of all)");
  }
  return {};
}

}  // namespace quorate::server
