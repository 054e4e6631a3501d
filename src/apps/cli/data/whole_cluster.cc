#include "cli/data/whole_cluster.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sstream>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <google/protobuf/util/json_util.h>

#include "cli/cluster/pool.h"
#include "command/new_file.h"
#include "command/text/text.h"
#include "command/verbs.h"
#include "process/ownership.h"
#include "server/restore.h"

namespace quorate::cli {
namespace {

constexpr const char* list_of_keyspaces = "/cluster.json";

// By the verb that saves one keyspace of that model.
void save_keyspace(const Command& command, const quoratepb::PoolKeyspace& keyspace, const std::string& path,
                   const std::vector<std::string>& logins) {
  const auto login =
      std::ranges::find_if(logins, [&](const auto& each) { return each.starts_with(keyspace.name() + "="); });
  const std::string user =
      login != logins.end() ? login->substr(keyspace.name().size() + 1) : command.user_and_password();
  const bool znodes = keyspace.model() == "zookeeper";
  std::vector<std::string> args{znodes ? "snapshot" : "save", path, "--endpoints",
                                fmt::format("{}", fmt::join(keyspace.addresses(), ","))};
  std::ranges::copy(command.words_of_connection(keyspace.tls()), std::back_inserter(args));
  if (!znodes && keyspace.model() != "etcd") args.insert(args.end(), {"--model", keyspace.model()});
  const bool by_token = keyspace.model() == "consul" || keyspace.model() == "ethereum";
  if (!user.empty()) args.insert(args.end(), {by_token ? "--token" : "--user", user});
  if ((znodes ? zookeeper_nodes : snapshot)(std::move(args)) == kOk) return;
  throw Failure{
      kError,
      fmt::format("keyspace '{0}' is not saved, so the backup is not whole. If it has users of its own, add "
                  "--login {0}=USER:PASSWORD",
                  keyspace.name())};
}

PoolState read_list(const std::string& directory) {
  std::ostringstream text;
  if (!(text << std::ifstream(directory + list_of_keyspaces).rdbuf()))
    throw Failure{
        kIo,
        directory +
            " has no cluster.json: it is no backup of `quorate snapshot save --all`, or that one failed"};
  PoolState list;
  google::protobuf::util::JsonParseOptions options;
  options.ignore_unknown_fields = true;
  if (const auto read = google::protobuf::util::JsonStringToMessage(text.str(), &list, options); !read.ok())
    throw Failure{kIo, directory + list_of_keyspaces + " is damaged: " + read.ToString()};
  return list;
}

}  // namespace

// The list comes last: a directory that has it is whole.
int save_cluster(const Command& command, const std::string& directory,
                 const std::vector<std::string>& logins) {
  std::error_code error;
  std::filesystem::create_directories(directory, error);
  if (error || !std::filesystem::is_empty(directory, error))
    throw Failure{kIo,
                  directory + ": " + (error ? error.message() : "it is not empty; name a new directory")};
  const PoolState pool = survey_pool(*command.connect(), true);
  PoolState list;
  for (const auto& keyspace : pool.keyspaces()) {
    if (!server::is_keyspace_name(keyspace.name()))
      throw Failure{kError, "the server names a keyspace " + quote(keyspace.name())};
    save_keyspace(command, keyspace, directory + "/" + keyspace.name() + ".db", logins);
    auto& listed = *list.add_keyspaces() = keyspace;
    listed.clear_replicas();
    listed.clear_addresses();
    listed.clear_leader();
  }
  NewFile file(directory + list_of_keyspaces);
  file.write(json(list) + "\n");
  file.publish();
  print(fmt::format("{} keyspaces saved in {}\n", list.keyspaces_size(), directory));
  return kOk;
}

int restore_cluster(const Command& /*command*/, const RestoreOptions& options) {
  if (options.incomplete || options.skip_hash_check || !options.keyspace.empty())
    throw Failure{kBadArguments,
                  "--keyspace, --incomplete and --skip-hash-check are for one file, not for a directory"};
  const server::Config config = configuration(options);
  const PoolState list = read_list(options.path);
  std::vector<server::SavedKeyspace> saved;
  for (const auto& each : list.keyspaces()) {
    if (!server::is_keyspace_name(each.name()))
      throw Failure{kIo, "cluster.json names a keyspace " + quote(each.name())};
    saved.push_back(
        {{each.name(), each.model(), each.protocol(), each.port(), each.wanted_replicas(), each.settings()},
         each.from_file(),
         options.path + "/" + each.name() + ".db",
         each.pinned()});
    const backup::Status status = verified_status(saved.back().file);
    if (!status.flaw.empty() || !status.sealed) throw Failure{kIo, saved.back().file + " is not whole"};
    warn_if_behind(saved.back().file, status.kind.label);
  }
  const server::OwnerKeeper owner(config.data, config.log_directory);
  const auto done = server::restore_all(config, saved, options_with_progress(options));
  if (!done) throw Failure{kError, done.error()};
  if (const auto missing = server::unrestored(config); !missing.empty()) print_warning(missing);
  print(fmt::format("Restored {} keyspaces to {}, as member {} of cluster {}\n", saved.size(), config.data,
                    hex(config.id.value), hex(done->cluster.value)));
  if (config.members.size() > 1)
    print(fmt::format("Do the same for each of the {} members, from the same directory; then start them.\n",
                      config.members.size()));
  return kOk;
}

}  // namespace quorate::cli
