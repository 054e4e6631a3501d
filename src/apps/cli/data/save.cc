#include "cli/data/save.h"

#include <optional>

#include <fmt/format.h>

#include "api/proto/backup.pb.h"
#include "client/etcd.h"
#include "command/new_file.h"
#include "command/operator.h"
#include "command/progress.h"
#include "command/snapshot_files.h"
#include "command/text/printers.h"
#include "command/text/text.h"
#include "command/verbs.h"
#include "consul/verbs/import_consul.h"
#include "redis/verbs/redis_snapshot.h"
#include "storage/seal.h"

namespace quorate::cli {
namespace {

using SaveRpc = client::Rpc<quoratepb::BackupSaveRequest, quoratepb::BackupPiece>;
using Saved = std::expected<std::uint64_t, client::Status>;  // the size of the file

// A file that is published only if it ends with the SHA-256 of all that came before.
class CheckedFile {
 public:
  explicit CheckedFile(const std::string& path) : file_(path), task_("Saving " + path) {}

  void add(std::string_view bytes, std::uint64_t total) {
    file_.write(bytes);
    size_ += bytes.size();
    progress_.show(size_ == 0 ? task_ + ": waiting for the node" : task_, size_, total);
    tail_.append(bytes);
    const std::size_t body = tail_.size() - std::min<std::size_t>(tail_.size(), storage::seal_bytes);
    hash_.add(std::string_view(tail_).substr(0, body));
    tail_.erase(0, body);
  }

  // `end` is how the stream has ended.
  Saved finish(client::Status end) {
    if (!end.ok() && size_ != 0) end.message = "the snapshot broke off: " + end.message;
    if (!end.ok()) return std::unexpected(std::move(end));
    if (tail_ != hash_.sum())
      throw Failure{kError, "the snapshot was cut off or damaged on its way: its SHA-256 does not match"};
    file_.publish();
    return size_;
  }

 private:
  NewFile file_;
  std::string task_;
  ProgressLine progress_;
  storage::Sha256 hash_;
  std::string tail_;  // which may be the checksum
  std::uint64_t size_ = 0;
};

Saved download_backup(client::Client& node, const SaveRpc& rpc, const std::string& keyspace,
                      const SaveOptions& options) {
  quoratepb::BackupSaveRequest request;
  request.set_keyspace(keyspace);
  request.set_without_quorum(options.without_quorum);
  CheckedFile file(options.path);
  auto stream = node.open(rpc, &request);
  if (!stream) return std::unexpected(stream.error());
  for (;;) {
    const auto piece = stream->read();
    if (!piece) return file.finish(piece.error());
    file.add(piece->data(), piece->total());
  }
}

// etcd, and releases before 0.4, give the state of a member however far it is behind. A linearizable read at
// the same member brings it up to date first. A refusal for lack of rights is left to the snapshot to report.
Saved download_from_etcd(client::Client& cluster, const SaveOptions& options) {
  if (!options.without_quorum) {
    client::rpc::pb::RangeRequest read;
    read.set_key(std::string(1, '\0'));
    read.set_count_only(true);
    const auto current = cluster.call(client::rpc::range, read);
    if (!current && current.error().code != client::Code::permission_denied) {
      const bool no_quorum = current.error().code == client::Code::unavailable ||
                             current.error().code == client::Code::deadline_exceeded;
      throw Failure{
          kError, no_quorum ? backup::unconfirmed(current.error().message).message : current.error().message};
    }
  }
  const pb::SnapshotRequest request;
  CheckedFile file(options.path);
  auto stream = cluster.open(client::rpc::snapshot, &request);
  if (!stream) return std::unexpected(stream.error());
  for (std::uint64_t received = 0;;) {
    const auto part = stream->read();
    if (!part) return file.finish(part.error());
    received += part->blob().size();
    file.add(part->blob(), received + part->remaining_bytes());
  }
}

// Servers before release 0.4 have no admin service, so each model has a route of its own there.
int save_by_model(const Command& command, const SaveOptions& options) {
  if (options.without_quorum)
    throw Failure{kError, "--without-quorum needs a server of release 0.4 or later, and none answers"};
  if (options.model == "redis") return save_redis_snapshot(command, options.path);
  if (options.model == "zookeeper")
    throw Failure{
        kError, "no server of release 0.4 or later answers. For an older one, run `quorate znode snapshot`"};
  return save_consul_snapshot(command, options.model, options.token, options.path);
}

// A member that is cut off or damaged gives no backup, and the next one may.
std::uint64_t from_any_endpoint(client::Client& node, const std::function<Saved()>& download) {
  std::optional<client::Status> first;
  for (std::size_t left = node.options().endpoints.size();; node.next_endpoint()) {
    const Saved saved = download();
    if (saved) return *saved;
    const client::Code code = saved.error().code;
    if (code != client::Code::unavailable && code != client::Code::data_loss)
      throw Failure{kError, saved.error().message};
    if (!first) first = saved.error();
    if (--left == 0) throw Failure{kError, first->message};
  }
}

}  // namespace

client::Options operator_options(const Reached& reached, const std::string& token) {
  client::Options options = reached.client->options();
  if (!token.empty() && options.metadata.empty() && !reached.has_etcd_api())
    options.metadata = {{"token", token}};
  return options;
}

int save_snapshot(const Command& command, const SaveOptions& options) {
  const bool other_model = !options.model.empty() && options.model != "etcd";
  if (other_model) command.prefer(command.endpoints_of(options.model));
  Reached reached;
  try {
    reached = reach(command);
  } catch (const Failure& failure) {
    if (!other_model || failure.code != kError) throw;
  }
  if (!reached.has_admin && other_model) return save_by_model(command, options);
  if (!reached.has_admin) {
    const auto size = expect(download_from_etcd(*reached.client, options));
    if (options.without_quorum)
      print_warning("this server does not tell how far the snapshot reaches. It may be behind");
    return report_saved(command, options.path, size);
  }
  if (!options.model.empty() && options.model != reached.about.model())
    throw Failure{kError,
                  "the endpoint serves the model " + reached.about.model() + ", and not " + options.model};
  client::Client node(operator_options(reached, options.token));
  const auto download = [&] {
    return download_backup(node, {"/quoratepb.Backup/Save"}, reached.about.keyspace(), options);
  };
  return report_saved(command, options.path, from_any_endpoint(node, download));
}

// The node has tried every replica, so no other endpoint is asked.
std::uint64_t save_through_pool(client::Client& guard, const std::string& keyspace,
                                const SaveOptions& options) {
  return expect(download_backup(guard, {"/quoratepb.Backup/SaveKeyspace"}, keyspace, options));
}

int report_saved(const Command& command, const std::string& path, std::uint64_t size) {
  const auto kind = backup::kind_of(path);
  if (!kind) throw Failure{kIo, kind.error()};
  warn_if_behind(path, kind->label);
  std::string reach;
  if (const auto& label = kind->label)
    reach = fmt::format(R"(,"position":{},"may_be_behind":{})", label->position, label->may_be_behind);
  print(command.format() == Format::json
            ? fmt::format("{{\"path\":{},\"size\":{}{}}}\n", json_string(path), size, reach)
            : fmt::format("Snapshot saved at {}\n", path));
  return kOk;
}

}  // namespace quorate::cli
