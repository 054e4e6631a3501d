#include "zookeeper/service/zoo_backups.h"

#include <algorithm>

#include "zookeeper/model/extensions.h"
#include "zookeeper/model/jute.h"
#include "zookeeper/model/tables.h"

namespace quorate::server {
namespace {

namespace znode = models::znode;

constexpr std::size_t most_backups = 4;

std::string refuse_backup(std::string_view why) {
  return znode::jute::encode(znode::BackupResponse{.refusal = why});
}

}  // namespace

static_assert(znode::table::meta == backup::summary_table);

// Every tree of znodes has that row. etcd's model can not have it: its keys in that table have another
// length.
const backup::Format zookeeper_backup{
    .marks =
        [](storage::Table table, std::string_view key) {
          static const std::string mark = znode::child_key("/", "zookeeper");
          return table == znode::table::children && key == mark;
        },
    .summary =
        [](storage::Engine& small, const backup::RowCounts&) {
          const auto tree = znode::load_state(small);
          return backup::Summary{tree.zxid, static_cast<std::uint64_t>(tree.nodes)};
        }};

void ZooBackups::next_piece(const Served& served, const znode::Request& request,
                            std::function<void(std::string)> done) {
  // A backup holds every node whatever its ACL, and the passwords of all sessions.
  if (std::ranges::count(request.identities, znode::super_identity()) == 0)
    return done(refuse_backup(
        "only the super user may take a backup: set a superDigest, and use --user super:PASSWORD"));
  const auto asked = znode::jute::decode<znode::BackupRequest>(request.body.view());
  if (!asked) return done(refuse_backup("the request has no offset"));
  const std::int64_t session = request.session;
  auto held = by_session_.find(session);
  if (held != by_session_.end() && held->second.offset < 0)
    return done(refuse_backup("the last piece that this session asked for is not made yet"));
  if (asked->offset == 0) {
    by_session_.erase(session);
    if (by_session_.size() >= most_backups)
      return done(refuse_backup("too many backups are open at this server; try again in a minute"));
    auto file = backup::of_log(served.keyspace, backup::label_for(served.node, served.config, false));
    held = by_session_.emplace(session, Reading{std::move(file)}).first;
  }
  if (held == by_session_.end() || held->second.offset != asked->offset) {
    by_session_.erase(session);
    return done(refuse_backup("the backup was interrupted; take a new one"));
  }
  Reading& reading = held->second;
  reading.offset = -1;
  reading.file->next(
      [this, &reading, session, offset = asked->offset, done = std::move(done)](const backup::Next& piece) {
        reading.offset = offset + (piece ? std::ssize(piece->bytes) : 0);
        reading.last_read = std::chrono::steady_clock::now();
        if (!piece || piece->last) by_session_.erase(session);
        done(piece ? znode::jute::encode(znode::BackupResponse{.piece = piece->bytes, .last = piece->last})
                   : refuse_backup(piece.error().message));
      });
}

void ZooBackups::drop_idle() {
  const auto oldest = std::chrono::steady_clock::now() - 1min;
  std::erase_if(by_session_, [oldest](const auto& each) {
    return each.second.offset >= 0 && each.second.last_read < oldest;
  });
}

}  // namespace quorate::server
