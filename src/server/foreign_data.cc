#include "server/foreign_data.h"

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <string_view>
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

std::string for_shell(const std::string& word) {
  const auto plain = [](unsigned char c) {
    return std::isalnum(c) != 0 || std::string_view("_-+=:,./@%").contains(static_cast<char>(c));
  };
  if (!word.empty() && std::ranges::all_of(word, plain)) return word;
  std::string quoted = "'";
  for (const char c : word) quoted += c == '\'' ? std::string(R"('\'')") : std::string(1, c);
  return quoted + "'";
}

// The options by which an import or a restore makes this node, as it is configured.
std::string node_options(const Config& config) {
  std::string words;
  const auto add = [&words](const std::string& option, const std::string& value) {
    words += " " + option + " " + for_shell(value);
  };
  if (config.source != "flags") {
    add("--config", config.source);
    const auto first = std::ranges::find(config.keyspaces, "etcd", &Keyspace::model);
    if (config.keyspaces.size() > 1 && first != config.keyspaces.end()) add("--keyspace", first->name);
    return words;
  }
  std::string members;
  for (const auto& [id, info] : config.members) {
    for (const auto& url : info.peer_urls) members += (members.empty() ? "" : ",") + info.name + "=" + url;
  }
  std::string own;
  for (const auto& url : config.peer_urls) own += (own.empty() ? "" : ",") + url;
  add("--data-dir", config.data);
  if (!config.log_directory.empty()) add("--wal-dir", config.log_directory);
  add("--name", config.name);
  add("--initial-cluster", members);
  add("--initial-advertise-peer-urls", own);
  add("--initial-cluster-token", config.cluster);
  if (!config.keyspaces.empty()) add("--protocol", config.keyspaces.front().protocol);
  return words;
}

// The members' directories differ in how far they are. So a cluster is imported once, from all of them.
std::string way_from_etcd(const Config& config, bool log_apart) {
  std::string import = "quorate import etcd " + for_shell(config.data);
  std::string logs = log_apart ? " --log-dir " + for_shell(config.log_directory) : "";
  if (config.members.size() < 2)
    return "This command imports it without changing it: `" + import + logs + node_options(config) + "`";
  for (const auto& [id, info] : config.members) {
    if (id == config.id || info.name == config.name) continue;
    import += " " + for_shell("copy-of-" + info.name);
    if (log_apart) logs += " --log-dir " + for_shell("log-of-" + info.name);
  }
  return "All members must begin from one state. Stop etcd everywhere. On one host only, fetch the other "
         "members' directories and run `" +
         import + logs +
         " --to etcd-state.db`. Copy that file to every host, and "
         "restore each member from it. For this member: `quorate snapshot restore etcd-state.db" +
         node_options(config) + "`";
}

}  // namespace

std::string foreign_data(const Config& config) {
  const fs::path data = config.data;
  std::error_code ignored;
  const bool log_apart = has_file_like(config.log_directory, "", ".wal");
  const bool member = fs::exists(data / "member" / "snap" / "db", ignored) ||
                      has_file_like(data / "member" / "wal", "", ".wal");
  if (member || log_apart) {
    return "the directory " + (member ? (data / "member").string() : config.log_directory) +
           " holds data of etcd. " + way_from_etcd(config, log_apart);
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
