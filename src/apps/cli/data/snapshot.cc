#include <CLI/App.hpp>
#include <CLI/Validators.hpp>
#include <fmt/format.h>

#include "cli/data/whole_cluster.h"
#include "client/etcd.h"
#include "command/new_file.h"
#include "command/snapshot_files.h"
#include "command/text/printers.h"
#include "command/text/text.h"
#include "command/verbs.h"
#include "consul/verbs/import_consul.h"
#include "redis/verbs/redis_snapshot.h"
#include "storage/seal.h"

namespace quorate::cli {
namespace {

// Checks what has arrived against the SHA-256 that the server appends behind everything else.
class Verifier {
 public:
  void add(std::string_view bytes) {
    tail_.append(bytes);
    if (tail_.size() <= storage::seal_bytes) return;
    const auto body = tail_.size() - storage::seal_bytes;
    hash_.add(std::string_view(tail_).substr(0, body));
    tail_.erase(0, body);
  }
  [[nodiscard]] bool good() { return tail_ == hash_.sum(); }

 private:
  storage::Sha256 hash_;
  std::string tail_;
};

int save(Command& command, const std::string& path) {
  const auto client = command.connect();
  const pb::SnapshotRequest request;
  auto stream = expect(client->open(client::rpc::snapshot, &request));
  NewFile file(path);
  Verifier verifier;
  std::uint64_t received = 0;
  std::uint64_t remaining = 1;
  for (;;) {
    auto part = stream.read();
    if (!part && part.error().ok()) break;
    if (!part) throw Failure{kError, "the snapshot broke off: " + part.error().message};
    file.write(part->blob());
    verifier.add(part->blob());
    received += part->blob().size();
    remaining = part->remaining_bytes();
  }
  if (remaining != 0)
    throw Failure{kError, fmt::format("the snapshot is incomplete: {} bytes are missing", remaining)};
  if (!verifier.good())
    throw Failure{kError, "the snapshot was damaged on its way: its SHA-256 does not match"};
  file.publish();
  if (command.format() == Format::json) {
    print(fmt::format("{{\"path\":{},\"size\":{}}}\n", json_string(path), received));
  } else {
    print(fmt::format("Snapshot saved at {}\n", path));
  }
  return kOk;
}

}  // namespace

int snapshot(std::vector<std::string> args) {
  Command command("snapshot", "Copy the whole store into a file, and back.",
                  R"(save: the file appears under its name only when it is complete, checked and on disk.

restore creates the data directory of one member of a new cluster. Revisions, history, leases and users are
kept. The old membership is not. Run it for every initial member, from the same file, before starting them.
The directory must not hold a node yet. A directory of `save --all` restores every keyspace at once.

status checks the file and tells its hash, revision, keys (all versions) and size.

The file has etcd's format. etcdutl reads it, and Quorate reads etcd's snapshots.

EXAMPLES
  quorate snapshot save backup.db
  quorate snapshot save backup.db --endpoints 10.0.0.2:2379   from that server
  quorate snapshot save --all backup                          every keyspace; restore takes the directory
  quorate snapshot status backup.db -w table
  quorate snapshot restore backup.db --config node1.toml      then: quorate serve --config node1.toml
  quorate snapshot restore backup.db --name n1 --data-dir n1.etcd \
      --initial-cluster n1=http://10.0.0.1:2380,n2=http://10.0.0.2:2380,n3=http://10.0.0.3:2380 \
      --initial-advertise-peer-urls http://10.0.0.1:2380 --initial-cluster-token after-the-fire)");
  std::string path;
  std::string model = "etcd";
  std::string token;
  bool all = false;
  std::vector<std::string> logins;
  auto& save_app = command.sub("save", "Save a snapshot.", [&] {
    if (all) return save_cluster(command, path, logins);
    if (model == "redis") return save_redis_snapshot(command, path);
    return model == "consul" || model == "ethereum" ? save_consul_snapshot(command, model, token, path)
                                                    : save(command, path);
  });
  save_app.add_option("--model", model, "of the keyspace (etcd)")
      ->check(CLI::IsMember({"etcd", "consul", "redis", "ethereum"}));
  save_app.add_option("--token", token, "with --model consul: an ACL token; with ethereum: the admin_token")
      ->envname("CONSUL_HTTP_TOKEN");
  auto* of_all = save_app.add_flag("--all", all, "every keyspace of the cluster, into a new directory");
  save_app.add_option("--login", logins, "with --all: the user of one keyspace, or its token; repeatable")
      ->allow_extra_args(false)
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll)
      ->needs(of_all)
      ->type_name("NAME=USER:PASSWORD");
  save_app.add_option("path", path, "the file to write")->required();
  RestoreOptions options;
  CLI::App* restore_app = nullptr;
  restore_app = &command.sub("restore", "Make a node's data directory from a snapshot.",
                             [&] { return restore_snapshot(command, *restore_app, options); });
  add_restore_options(*restore_app, options);
  auto& status_app = command.sub("status", "Check a snapshot and summarise it.",
                                 [&] { return snapshot_status(command, path); });
  status_app.add_option("path", path, "the file to read")->required();
  return command.run(std::move(args));
}

}  // namespace quorate::cli
