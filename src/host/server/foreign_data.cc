#include "server/foreign_data.h"

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <fstream>
#include <set>
#include <string_view>
#include <system_error>

#include <sys/stat.h>

#include "storage/posix_disk.h"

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
  const auto listed = config.members.find(config.id);  // --discovery-srv lists members by number
  add("--name", listed != config.members.end() ? listed->second.name : config.name);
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

// etcd's own directories are for their owner alone.
bool closed_to_us(const fs::path& directory) {
  std::error_code error;
  const fs::directory_iterator look(directory, error);
  return error == std::errc::permission_denied && fs::exists(directory, error);
}

std::vector<fs::path> zookeeper_directories(const Config& config) {
  std::vector<fs::path> all{fs::path(config.data) / "version-2"};
  for (const Keyspace& keyspace : config.keyspaces) {
    if (const fs::path log = keyspace.zookeeper.data_log_directory; !log.empty())
      all.push_back(log / "version-2");
  }
  return all;
}

using Marks = std::set<std::string>;

// A line for each foreign file. Times are whole seconds, which archives keep.
Marks marks_of(const Config& config) {
  Marks marks;
  const auto mark = [&marks](const fs::path& path) {
    struct stat file{};
    if (::stat(path.c_str(), &file) != 0) return;
    const auto size = S_ISREG(file.st_mode) ? file.st_size : 0;
    marks.insert(one_line(path.filename().string()) + " " + std::to_string(size) + " " +
                 std::to_string(file.st_mtime));
  };
  const auto mark_all = [&mark](const fs::path& directory, std::string_view suffix) {
    std::error_code error;
    for (fs::directory_iterator it(directory, error), end; !error && it != end; it.increment(error)) {
      if (it->path().string().ends_with(suffix)) mark(it->path());
    }
  };
  if (foreign_data(config).empty()) return marks;
  const fs::path data = config.data;
  mark(data / "member");
  mark(data / "member" / "snap" / "db");
  mark_all(data / "member" / "wal", ".wal");
  mark_all(config.log_directory, ".wal");
  for (const fs::path& files : zookeeper_directories(config)) mark_all(files, "");
  return marks;
}

// Half a note would make the next start refuse. Without a note it only warns, so errors are passed over.
void write_note(const fs::path& path, const Marks& marks) {
  const fs::path part = path.string() + ".new";
  std::ofstream file(part);
  for (const auto& mark : marks) file << mark << '\n';
  file.close();
  const auto written = storage::open_to_read(part.string());
  std::error_code ignored;
  if (file && written && (*written)->sync()) return fs::rename(part, path, ignored);
  fs::remove(path, ignored);
}

std::string command_to_set_aside(const Config& config) {
  const fs::path data = config.data;
  fs::path aside = data / "replaced";
  std::error_code ignored;
  for (int number = 2; fs::exists(aside, ignored); ++number)
    aside = data / ("replaced-" + std::to_string(number));
  const std::string to = for_shell(aside.string());
  std::string command = "mkdir " + to + " && mv";
  for (const char* name : {"identity", "log", "state"}) {
    if (fs::exists(data / name, ignored)) command += " " + for_shell((data / name).string());
  }
  command += " " + to;
  if (config.log_directory.empty()) return command;
  return command + " && find " + for_shell(config.log_directory + "/") +
         " -maxdepth 1 -regex '.*/[a-z]+-[0-9]+' -type f -exec mv -t " + to + " {} +";
}

}  // namespace

std::string for_shell(const std::string& word) {
  const auto plain = [](unsigned char c) {
    return std::isalnum(c) != 0 || std::string_view("_-+=:,./@%").contains(static_cast<char>(c));
  };
  if (!word.empty() && std::ranges::all_of(word, plain)) return word;
  std::string quoted = "'";
  for (const char c : word) quoted += c == '\'' ? std::string(R"('\'')") : std::string(1, c);
  return quoted + "'";
}

std::expected<std::string, std::string> note_foreign_data(const Config& config, bool fresh) {
  const fs::path path = fs::path(config.data) / "foreign-files";
  std::ifstream note(path);
  const bool noted = note.is_open();  // 0.1 and 0.2 wrote none
  Marks known;
  for (std::string line; std::getline(note, line);) known.insert(line);
  const Marks found = marks_of(config);
  const std::string foreign = foreign_data(config);
  const std::string what = foreign.substr(0, foreign.find(". ", foreign.find(" holds data of ")));
  // A start that could not look into `member` noted only the directory. Its files are not new for being seen.
  const bool was_closed = known.size() == 1 && known.begin()->starts_with("member ");
  const bool same =
      was_closed ? found.empty() || found.contains(*known.begin()) : std::ranges::includes(known, found);
  if (noted && !fresh && !same) {
    return std::unexpected(
        what +
        ", which came or changed after this node's last start. To go on with the "
        "node's own data, move that data away. To serve it instead, stop all members, and set "
        "the own data of each aside: `" +
        command_to_set_aside(config) + "`" + foreign.substr(what.size()));
  }
  if (!noted || known != found) write_note(path, found);
  return foreign.empty() ? foreign : what + ". This node serves its own data, and does not read that";
}

std::string foreign_data(const Config& config) {
  const fs::path data = config.data;
  std::error_code ignored;
  const bool log_apart = has_file_like(config.log_directory, "", ".wal");
  const bool member = fs::exists(data / "member" / "snap" / "db", ignored) ||
                      has_file_like(data / "member" / "wal", "", ".wal") || closed_to_us(data / "member");
  if (member || log_apart) {
    return "the directory " + (member ? (data / "member").string() : config.log_directory) +
           " holds data of etcd. " + way_from_etcd(config, log_apart);
  }
  for (const fs::path& files : zookeeper_directories(config)) {
    if (!has_file_like(files, "snapshot.", "") && !has_file_like(files, "log.", "")) continue;
    return "the directory " + files.string() +
           " holds data of ZooKeeper. This command imports it without changing it: quorate import "
           "zookeeper " +
           for_shell(config.data) + " --config " + for_shell(config.source) +
           (config.members.size() < 2 ? "" : " (of several servers, name the directories of all)");
  }
  return {};
}

}  // namespace quorate::server
