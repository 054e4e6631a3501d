#include "redis/service/redis_backup.h"

#include <utility>

#include "redis/model/state.h"
#include "redis/ring/backup.h"
#include "redis/service/gossip_keyspace.h"
#include "redis/service/redis_keyspace.h"

namespace quorate::server {
namespace {

class RingContent final : public backup::Stream {
 public:
  RingContent(eventual::Walker& walker, bool complete) : backup_(walker, complete), complete_(complete) {}

  void next(Done done) override {
    backup_.next([this, done = std::move(done)](std::optional<std::string> bytes) mutable {
      if (bytes) return done(backup::Piece{*std::move(bytes), backup_.done()});
      if (complete_) return done(std::unexpected(backup::unconfirmed("too few members of the ring answer")));
      done(std::unexpected(
          backup::Error{.message = "for some keys no member that holds them answers. To save the keys of one "
                                   "node, stop it and run `quorate snapshot save FILE --data-dir DIR`"}));
    });
  }

 private:
  eventual::Backup backup_;
  bool complete_;
};

}  // namespace

backup::StreamPtr backup_of_ring(eventual::Group& group, backup::Label label) {
  label.position = group.site().round.value_or(0);
  auto content = std::make_unique<RingContent>(group.walker(), !label.may_be_behind);
  return backup::sealed(std::move(label), std::move(content));
}

static_assert(models::redis::table::meta == backup::summary_table);

const backup::Format redis_backup{
    .marks =
        [](storage::Table table, std::string_view key) {
          return table == backup::summary_table && key == models::redis::state_key;
        },
    .summary =
        [](storage::Engine& small, const backup::RowCounts&) {
          const auto state = models::redis::load_state(small);
          return backup::Summary{static_cast<std::int64_t>(state.revision), state.keys()};
        }};

const backup::Format gossip_backup{
    .marks = &eventual::marks_backup,
    .summary =
        [](storage::Engine&, const backup::RowCounts& rows) {
          return backup::Summary{.keys = rows[static_cast<std::size_t>(eventual::table::rows)]};
        },
    .content =
        [](backup::State state, std::unique_ptr<storage::Inspection> inspection) {
          return backup::rows_of(eventual::rows_to_save(std::move(state)), std::move(inspection));
        },
    .inspection = &eventual::inspection_of_backup,
    .restore = &eventual::restore};

}  // namespace quorate::server
