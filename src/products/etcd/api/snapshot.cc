#include "etcd/api/snapshot.h"

#include "backup/sender.h"
#include "etcd/api/maintenance.h"
#include "etcd/model/exchange/snapshot_writer.h"
#include "replica/state.h"
#include "replica/state_inspection.h"
#include "storage/seal.h"

namespace quorate::api::etcd {

namespace {

using models::etcd::exchange::SnapshotWriter;

constexpr std::size_t blob_bytes = 32U << 10U;
constexpr std::size_t snapshot_piece_bytes = 4 * blob_bytes;
// Of the state, measured at a time: others who wait for a thread come in between.
constexpr std::size_t measured_at_once = 16U << 20U;

// The first page of the file tells its length, so the state is read twice: to measure it, and to write it.
// Shards give their history twice too, so that no node needs room for all of it.
class SnapshotContent final : public backup::Stream {
 public:
  using History = std::function<void(Shards::Whole::Take)>;

  // Without `core`, all work is done on the calling thread.
  SnapshotContent(Core* core, std::shared_ptr<SnapshotWriter> file, History history = nullptr)
      : core_(core), file_(std::move(file)), history_(std::move(history)), in_history_(history_ != nullptr) {}

  void next(Done done) override {
    waiting_ = std::move(done);
    if (in_history_) return read_history();
    if (!measured_) return measure();
    std::string bytes;
    file_->fill(bytes, snapshot_piece_bytes);
    give(std::move(bytes));
  }

 private:
  void read_history() {
    const History read = history_;  // the answer may destroy this stream
    read([this, alive = std::weak_ptr(alive_)](
             const std::expected<Shards::Whole::Part, models::etcd::Result>& part) {
      if (alive.expired()) return;
      if (!part) return fail({.message = status_of(part.error()).message});
      std::string bytes;
      for (const auto& event : part->events) {
        measured_ ? file_->fill_event(bytes, event.at, event.deleted, event.key, event.tail)
                  : file_->measure_event(event.at, event.deleted, event.key, event.tail);
      }
      in_history_ = !part->last;
      give(std::move(bytes));
    });
  }

  void measure() {
    const auto work = [file = file_] { return file->measure(measured_at_once); };
    if (core_ == nullptr) return measured(work());
    const std::weak_ptr alive(alive_);
    const auto go_on = [this, alive](bool all) {
      if (!alive.expired()) measured(all);
    };
    core_->aside().run(work, go_on, [alive] { return !alive.expired(); });
  }

  void measured(bool all) {
    if (all && file_->flaw()) {
      if (core_ != nullptr) core_->backend().damaged(*file_->flaw());
      return fail(backup::damaged_state(*file_->flaw()));
    }
    measured_ = all;
    in_history_ = all && history_;
    give({});
  }

  void give(std::string bytes) {
    const bool last = measured_ && file_->done();
    std::exchange(waiting_, nullptr)(backup::Piece{std::move(bytes), last, measured_ ? file_->bytes() : 0});
  }
  void fail(backup::Error error) { std::exchange(waiting_, nullptr)(std::unexpected(std::move(error))); }

  Core* core_;
  std::shared_ptr<SnapshotWriter> file_;
  History history_;
  bool in_history_;
  bool measured_ = false;
  Done waiting_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

// `gathered`: of a sharded keyspace. It has no rows of a replica.
std::shared_ptr<SnapshotWriter> writer_of(Backend& backend, backup::State gathered) {
  auto state = backend.engine().snapshot();
  const auto applied = replica::State::read_applied(*state);
  const auto now = backend.status();
  models::etcd::exchange::Origin origin{applied.index, applied.epoch, applied.membership.members};
  if (applied.index.none()) origin = {now.applied, now.epoch, now.membership.members};
  if (gathered)
    return std::make_shared<SnapshotWriter>(std::move(gathered), origin, backend.model().inspection());
  return std::make_shared<SnapshotWriter>(
      std::move(state), origin, std::make_unique<replica::StateInspection>(backend.model().inspection()));
}

Status status_of_backup(const backup::Error& error) {
  return {error.kind == backup::Error::Kind::damaged ? Code::data_loss : Code::unavailable,
          error.message.starts_with("quorate: ") ? error.message : "quorate: " + error.message};
}

class SnapshotCall final : public http::CallStream {
 public:
  SnapshotCall(Core& core, http::Call& call, backup::StreamPtr file)
      : callers_(core.callers),
        user_(core.callers.name_of(call)),
        call_(&call),
        sender_(std::move(file),
                {[this] { return call_->has_room(); }, [this](const backup::Next& piece) { take(piece); }}) {
    core.fill(*response_.mutable_header());
    response_.set_version(server_version);
  }

  void writable() override { sender_.resume(); }

 private:
  void take(const backup::Next& piece) {
    const CallPtr call(call_);  // sending may end the call, and with it this object
    if (!piece) return call->finish(status_of_backup(piece.error()));
    if (auto why = callers_.objection(user_, models::etcd::Need::root)) return call->finish(std::move(*why));
    std::string_view rest = piece->bytes;
    const std::size_t seal = piece->last ? storage::seal_bytes : 0;
    while (rest.size() > seal) {
      const std::size_t size = std::min(blob_bytes, rest.size() - seal);
      sent_ += size;
      response_.set_remaining_bytes(piece->total - storage::seal_bytes - sent_);
      response_.set_blob(rest.data(), size);
      rest.remove_prefix(size);
      Core::send(*call, response_);
      if (!call->open()) return;
    }
    if (!piece->last) return;
    response_.set_blob(rest.data(), rest.size());
    Core::reply(*call, response_);
  }

  const Callers& callers_;
  std::string user_;
  http::Call* call_;
  std::uint64_t sent_ = 0;
  etcdserverpb::SnapshotResponse response_;
  backup::Sender sender_;
};

}  // namespace

backup::StreamPtr snapshot_content(Core& core) {
  if (core.shards() == nullptr)
    return std::make_unique<SnapshotContent>(&core, writer_of(core.backend(), nullptr));
  return backup::opened_by([&core](backup::Opened opened) {
    if (core.shards() == nullptr)
      return opened(std::unexpected(backup::Error{.message = "the shards have just been merged: try again"}));
    core.shards()->gather([&core, opened = std::move(opened)](const Shards::Gathered& whole) mutable {
      if (!whole) return opened(std::unexpected(backup::Error{.message = status_of(whole.error()).message}));
      opened(std::make_unique<SnapshotContent>(&core, writer_of(core.backend(), whole->rest), whole->next));
    });
  });
}

backup::StreamPtr snapshot_content(backup::State state, std::unique_ptr<storage::Inspection> inspection) {
  const auto applied = replica::State::read_applied(*state);
  const models::etcd::exchange::Origin origin{applied.index, applied.epoch, applied.membership.members};
  return std::make_unique<SnapshotContent>(
      nullptr, std::make_shared<SnapshotWriter>(std::move(state), origin, std::move(inspection)));
}

void send_snapshot(Core& core, const CallPtr& call) {
  auto stream = std::make_unique<SnapshotCall>(
      core, *call, core.backend().backup_file([&core] { return snapshot_content(core); }));
  SnapshotCall& attached = *stream;
  call->attach(std::move(stream));
  if (call->open()) attached.writable();
}

}  // namespace quorate::api::etcd
