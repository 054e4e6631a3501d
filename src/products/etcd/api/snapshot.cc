#include "etcd/api/snapshot.h"

#include "etcd/api/maintenance.h"
#include "etcd/model/exchange/snapshot_writer.h"
#include "replica/state.h"
#include "replica/state_inspection.h"
#include "storage/seal.h"

namespace quorate::api::etcd {

namespace {

using models::etcd::exchange::SnapshotWriter;

constexpr std::size_t blob_bytes = 32U << 10U;
// Of the state, measured at a time: others who wait for a thread come in between.
constexpr std::size_t measured_at_once = 16U << 20U;

// `gathered`: of a sharded keyspace. It has no rows of a replica.
std::shared_ptr<SnapshotWriter> begin(Backend& backend, std::shared_ptr<const storage::Reader> gathered) {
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

class SnapshotStream final : public http::CallStream {
 public:
  SnapshotStream(Core& core, http::Call& call, std::shared_ptr<SnapshotWriter> file,
                 const Shards::Whole& of_shards)
      : callers_(core.callers),
        user_(core.callers.name_of(call)),
        call_(&call),
        file_(std::move(file)),
        history_(of_shards.next) {
    core.fill(header_);
  }

  void writable() override { pump(); }

  // The file is as long as it was measured to be.
  void begin() {
    measured_ = true;
    pump();
  }

 private:
  void pump() {
    if (auto why = callers_.objection(user_, models::etcd::Need::root)) return call_->finish(std::move(*why));
    while (measured_ && !fetching_ && call_->has_room()) {
      if (sent_ == file_->bytes()) return finish();
      if (history_ && buffer_.size() - at_ < blob_bytes) return fetch();
      send_blob();
    }
  }

  void fetch() {
    fetching_ = true;
    buffer_.erase(0, std::exchange(at_, 0));
    const auto next = history_;  // the answer may end this stream
    next([this, alive = std::weak_ptr(alive_)](
             const std::expected<Shards::Whole::Part, models::etcd::Result>& part) {
      if (alive.expired() || !call_->open()) return;
      if (!part) return call_->finish(status_of(part.error()));
      for (const auto& event : part->events)
        file_->fill_event(buffer_, event.at, event.deleted, event.key, event.tail);
      if (part->last) history_ = nullptr;
      fetching_ = false;
      pump();
    });
  }

  void send_blob() {
    if (buffer_.size() - at_ < blob_bytes) {
      buffer_.erase(0, std::exchange(at_, 0));
      file_->fill(buffer_, blob_bytes);
    }
    const std::string_view blob = std::string_view(buffer_).substr(at_, blob_bytes);
    hash_.add(blob);
    at_ += blob.size();
    sent_ += blob.size();
    send(blob, file_->bytes() - sent_);
  }

  void send(std::string_view blob, std::uint64_t left) {
    etcdserverpb::SnapshotResponse response;
    *response.mutable_header() = header_;
    response.set_remaining_bytes(left);
    response.set_blob(blob.data(), blob.size());
    response.set_version(server_version);
    Core::send(*call_, response);
  }

  void finish() {
    etcdserverpb::SnapshotResponse response;
    *response.mutable_header() = header_;
    response.set_blob(hash_.sum());
    response.set_version(server_version);
    Core::reply(*call_, response);  // ends the call, and with it this
  }

  const Callers& callers_;
  std::string user_;
  http::Call* call_;
  std::shared_ptr<SnapshotWriter> file_;
  std::function<void(Shards::Whole::Take)> history_;  // of shards, until all of it is in the file
  bool fetching_ = false;
  bool measured_ = false;
  storage::Sha256 hash_;
  std::string buffer_;
  std::size_t at_ = 0;
  std::uint64_t sent_ = 0;
  etcdserverpb::ResponseHeader header_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

// A file that lacks rows would be found out when it is needed.
void refuse(Core& core, http::Call& call, const std::string& flaw) {
  core.backend().damaged(flaw);
  call.finish({Code::data_loss, "quorate: the state of this member is damaged: " + flaw +
                                    ". Take the snapshot from another one"});
}

void measure(Core& core, const CallPtr& call, const std::shared_ptr<SnapshotWriter>& file,
             SnapshotStream& stream) {
  const auto go_on = [&core, call, file, &stream](bool through) {
    if (!call->open()) return;
    if (!through) return measure(core, call, file, stream);
    if (const auto& flaw = file->flaw()) return refuse(core, *call, *flaw);
    stream.begin();
  };
  core.aside().run([file] { return file->measure(measured_at_once); }, go_on,
                   [call] { return call->open(); });
}

// Shards give their history twice, so that no node needs room for all of it.
void measure_shards(Core& core, const CallPtr& call, const std::shared_ptr<SnapshotWriter>& file,
                    SnapshotStream& stream, const Shards::Whole& whole) {
  whole.next([&core, call, file, &stream,
              whole](const std::expected<Shards::Whole::Part, models::etcd::Result>& part) {
    if (!call->open()) return;
    if (!part) return call->finish(status_of(part.error()));
    for (const auto& event : part->events)
      file->measure_event(event.at, event.deleted, event.key, event.tail);
    part->last ? measure(core, call, file, stream) : measure_shards(core, call, file, stream, whole);
  });
}

void send_state(Core& core, const CallPtr& call, const Shards::Whole& of_shards) {
  const auto file = begin(core.backend(), of_shards.rest);
  auto stream = std::make_unique<SnapshotStream>(core, *call, file, of_shards);
  SnapshotStream& measured = *stream;
  call->attach(std::move(stream));
  if (!call->open()) return;
  of_shards.next ? measure_shards(core, call, file, measured, of_shards)
                 : measure(core, call, file, measured);
}

}  // namespace

void send_snapshot(Core& core, const CallPtr& call) {
  if (core.shards() == nullptr) return send_state(core, call, {});
  core.shards()->gather([&core, call](const Shards::Gathered& whole) {
    if (call->open()) whole ? send_state(core, call, *whole) : call->finish(status_of(whole.error()));
  });
}

}  // namespace quorate::api::etcd
