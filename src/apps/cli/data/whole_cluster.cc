#include "cli/data/whole_cluster.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sstream>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <google/protobuf/util/json_util.h>

#include "api/proto/backup.pb.h"
#include "cli/cluster/pool.h"
#include "cluster/policy.h"
#include "command/new_file.h"
#include "command/operator.h"
#include "command/text/text.h"
#include "command/verbs.h"
#include "process/ownership.h"
#include "server/restore.h"

namespace quorate::cli {
namespace {

constexpr const char* complete_list = "cluster.json";
constexpr const char* incomplete_list = "incomplete.json";

// By the verb that saves one keyspace, which has printed the error if this returns false.
bool save_at_own_port(const Command& command, const quoratepb::PoolKeyspace& keyspace,
                      const SaveOptions& options, const std::string& user, bool has_admin) {
  const bool znodes = keyspace.model() == "zookeeper" && !has_admin;
  std::vector<std::string> args{znodes ? "snapshot" : "save", options.path, "--endpoints",
                                fmt::format("{}", fmt::join(keyspace.addresses(), ","))};
  std::ranges::copy(command.words_of_connection(keyspace.tls()), std::back_inserter(args));
  if (!znodes && !keyspace.model().empty()) args.insert(args.end(), {"--model", keyspace.model()});
  if (options.without_quorum) args.emplace_back("--without-quorum");
  const bool by_token =
      keyspace.model() == "consul" || keyspace.model() == "ethereum" || keyspace.model().empty();
  if (!user.empty()) args.insert(args.end(), {by_token ? "--token" : "--user", user});
  return (znodes ? zookeeper_nodes : snapshot)(std::move(args)) == kOk;
}

// A node before release 0.4 gives no keyspace but that of the port, so each is saved at its own. Throws
// Failure.
void save_keyspace(const Command& command, const Reached& guard, const quoratepb::PoolKeyspace& keyspace,
                   const SaveOptions& options, const std::vector<std::string>& logins) {
  if (!server::is_keyspace_name(keyspace.name())) throw Failure{kError, "no file can have its name"};
  const std::string prefix = keyspace.name() + "=";
  const auto login = std::ranges::find_if(logins, [&](const auto& each) { return each.starts_with(prefix); });
  const std::string own = login != logins.end() ? login->substr(prefix.size()) : "";
  if (guard.has_admin && own.empty()) {
    report_saved(command, options.path, save_through_pool(*guard.client, keyspace.name(), options));
    return;
  }
  const std::string user = login != logins.end() ? own : command.user_and_password();
  if (save_at_own_port(command, keyspace, options, user, guard.has_admin)) return;
  throw Failure{kError, "its port gives no backup. If it has users of its own, add --login " + prefix +
                            "USER:PASSWORD"};
}

// json() prints a map as a list, as etcdctl does, and protobuf's parser does not read that.
std::string list_as_json(const PoolState& list) {
  google::protobuf::util::JsonPrintOptions options;
  options.preserve_proto_field_names = true;
  std::string text;
  if (const auto made = google::protobuf::util::MessageToJsonString(list, &text, options); !made.ok())
    throw Failure{kError, "the list of keyspaces can not be written: " + made.ToString()};
  return text;
}

// A node that is cut off can not confirm its list, and the next one may.
PoolState keyspaces_to_save(const Reached& guard, bool without_quorum) {
  if (!guard.has_admin) return survey_pool(*guard.client, true);
  quoratepb::BackupListRequest request;
  request.set_without_quorum(without_quorum);
  constexpr client::Rpc<quoratepb::BackupListRequest, PoolState> rpc{"/quoratepb.Backup/List"};
  for (std::size_t left = guard.client->options().endpoints.size();; guard.client->next_endpoint()) {
    auto list = guard.client->call(rpc, request);
    if (list || list.error().code != client::Code::unavailable || --left == 0) return expect(std::move(list));
  }
}

// Empty if no operator has set a policy. A way of admission that this release does not know admits nobody.
std::string stored_policy_of(const quoratepb::PoolRules& rules) {
  using cluster::Admits;
  const bool by_certificate = rules.admits().empty() || rules.admits() == "certificate";
  const cluster::Policy policy{by_certificate              ? Admits::certificate
                               : rules.admits() == "token" ? Admits::token
                                                           : Admits::nobody,
                               {rules.names().begin(), rules.names().end()},
                               {rules.revoked().begin(), rules.revoked().end()}};
  return policy == cluster::Policy() ? "" : cluster::stored_form(policy);
}

}  // namespace

PoolState saved_keyspaces(const std::string& directory, bool may_be_incomplete) {
  std::error_code ignored;
  const bool incomplete = std::filesystem::exists(directory + "/" + incomplete_list, ignored);
  if (incomplete && !may_be_incomplete)
    throw Failure{kIo,
                  directory +
                      " has no cluster.json, because some keyspaces could not be saved. Add --incomplete "
                      "to restore the others"};
  const std::string path = directory + "/" + (incomplete ? incomplete_list : complete_list);
  std::ostringstream text;
  if (!(text << std::ifstream(path).rdbuf()))
    throw Failure{
        kIo,
        directory +
            " has no cluster.json: it is no backup of `quorate snapshot save --all`, or that one failed"};
  PoolState list;
  google::protobuf::util::JsonParseOptions options;
  options.ignore_unknown_fields = true;
  if (const auto read = google::protobuf::util::JsonStringToMessage(text.str(), &list, options); !read.ok())
    throw Failure{kIo, path + " is damaged: " + read.ToString()};
  for (const auto& each : list.keyspaces()) {
    if (!server::is_keyspace_name(each.name()))
      throw Failure{kIo, path + " names a keyspace " + quote(each.name())};
  }
  return list;
}

void make_backup_directory(const std::string& directory) {
  std::error_code error;
  std::filesystem::create_directories(directory, error);
  if (error || !std::filesystem::is_empty(directory, error))
    throw Failure{kIo,
                  directory + ": " + (error ? error.message() : "it is not empty; name a new directory")};
}

// The list comes last: a directory that has cluster.json is whole.
int finish_backup_directory(const std::string& directory, const PoolState& list,
                            const std::vector<std::string>& failed) {
  if (failed.empty() || !list.keyspaces().empty()) {
    NewFile file(directory + "/" + (failed.empty() ? complete_list : incomplete_list));
    file.write(list_as_json(list) + "\n");
    file.publish();
  }
  if (!failed.empty()) {
    throw Failure{
        kError,
        fmt::format("the backup is not whole. {} of {} keyspaces are saved in {}, and these are not: {}",
                    list.keyspaces_size(), static_cast<std::size_t>(list.keyspaces_size()) + failed.size(),
                    directory, fmt::join(failed, ", "))};
  }
  print(fmt::format("{} keyspaces saved in {}\n", list.keyspaces_size(), directory));
  return kOk;
}

int save_cluster(const Command& command, const SaveOptions& options, const std::vector<std::string>& logins) {
  const std::string& directory = options.path;
  make_backup_directory(directory);
  if (!options.model.empty()) command.prefer(command.endpoints_of(options.model));
  Reached guard = reach_pool(command);
  client::Options connection = operator_options(guard, options.token);
  // The node takes longer than usual to give up on the directory, and then says why.
  connection.command_timeout =
      std::max<std::chrono::nanoseconds>(command.patience(), std::chrono::seconds(15));
  guard.client = std::make_unique<client::Client>(std::move(connection));

  PoolState list = keyspaces_to_save(guard, options.without_quorum);
  const PoolState all = list;
  list.clear_nodes();
  list.clear_directory();
  list.clear_keyspaces();
  std::vector<std::string> failed;
  for (const auto& keyspace : all.keyspaces()) {
    SaveOptions one = options;
    one.path = directory + "/" + keyspace.name() + ".db";
    try {
      save_keyspace(command, guard, keyspace, one, logins);
    } catch (const Failure& failure) {
      print_error(fmt::format("keyspace {} is not saved: {}", quote(keyspace.name()), failure.text));
      failed.push_back(keyspace.name());
      continue;
    }
    auto& listed = *list.add_keyspaces() = keyspace;
    listed.clear_replicas();
    listed.clear_addresses();
    listed.clear_leader();
    // A node does not know the model of a keyspace that the pool does not place, and its protocol may have
    // changed.
    if (const auto kind = backup::kind_of(one.path); kind && kind->label) {
      listed.set_model(kind->label->model);
      listed.set_protocol(kind->label->protocol);
    }
  }
  return finish_backup_directory(directory, list, failed);
}

int restore_cluster(const Command& /*command*/, const RestoreOptions& options) {
  if (options.skip_hash_check || !options.keyspace.empty())
    throw Failure{kBadArguments,
                  "--skip-hash-check is for one file, and --keyspace for one file or for --into-pool"};
  const server::Config config = configuration(options);
  const PoolState list = saved_keyspaces(options.path, options.incomplete);
  std::vector<server::SavedKeyspace> saved;
  for (const auto& each : list.keyspaces()) {
    saved.push_back(
        {{each.name(), each.model(), each.protocol(), each.port(), each.wanted_replicas(), each.settings()},
         each.from_file(),
         options.path + "/" + each.name() + ".db",
         each.pinned()});
    saved.back().spec.changes = {each.changes().begin(), each.changes().end()};
    const backup::Status status = verified_status(saved.back().file);
    if (!status.flaw.empty() || !status.sealed) throw Failure{kIo, saved.back().file + " is not whole"};
    warn_if_behind(saved.back().file, status.kind.label);
  }
  const server::OwnerKeeper owner(config.data, config.log_directory);
  server::RestoreOptions how = options_with_progress(options);
  how.policy = stored_policy_of(list.policy().set());
  const auto done = server::restore_all(config, saved, how);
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
