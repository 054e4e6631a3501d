#include "zookeeper/service/zoo_backups.h"

#include <algorithm>

#include "replica/state_inspection.h"
#include "zookeeper/model/extensions.h"
#include "zookeeper/model/jute.h"

namespace quorate::server {
namespace {

namespace znode = models::znode;

constexpr std::size_t backup_piece_bytes = 128U << 10U;  // other clients wait while a piece is made
constexpr std::size_t most_backups = 4;

std::string refuse_backup(std::string_view why) {
  return znode::jute::encode(znode::BackupResponse{.refusal = why});
}

}  // namespace

std::string ZooBackups::next_piece(runtime::Keyspace& keyspace, const znode::Request& request) {
  // A backup holds every node whatever its ACL, and the passwords of all sessions.
  if (std::ranges::count(request.identities, znode::super_identity()) == 0)
    return refuse_backup(
        "only the super user may take a backup: set a superDigest, and use --user super:PASSWORD");
  const auto asked = znode::jute::decode<znode::BackupRequest>(request.body.view());
  if (!asked) return refuse_backup("the request has no offset");
  if (asked->offset == 0) {
    by_session_.erase(request.session);
    if (by_session_.size() >= most_backups)
      return refuse_backup("too many backups are open at this server; try again in a minute");
    auto inspection = std::make_unique<replica::StateInspection>(keyspace.model().inspection());
    by_session_.emplace(request.session, Reading{.writer = storage::BackupWriter(keyspace.engine().snapshot(),
                                                                                 std::move(inspection))});
  }
  auto held = by_session_.extract(request.session);
  if (!held || held.mapped().offset != asked->offset)
    return refuse_backup("the backup was interrupted; take a new one");
  Reading& reading = held.mapped();
  std::string piece;
  reading.writer.fill(piece, backup_piece_bytes);
  if (const auto& flaw = reading.writer.flaw())
    return refuse_backup("this server's state is damaged: " + *flaw);
  reading.checksum.add(piece);
  reading.offset += std::ssize(piece);
  reading.last_read = std::chrono::steady_clock::now();
  const bool last = reading.writer.done();
  if (last) {
    piece += reading.checksum.sum();
  } else {
    by_session_.insert(std::move(held));
  }
  return znode::jute::encode(znode::BackupResponse{.piece = piece, .last = last});
}

void ZooBackups::drop_idle() {
  const auto oldest = std::chrono::steady_clock::now() - 1min;
  std::erase_if(by_session_, [oldest](const auto& each) { return each.second.last_read < oldest; });
}

}  // namespace quorate::server
