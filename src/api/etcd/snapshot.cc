#include "api/etcd/snapshot.h"

#include "api/etcd/maintenance.h"
#include "models/etcd/exchange/snapshot_writer.h"
#include "replica/state.h"
#include "replica/state_inspection.h"
#include "storage/seal.h"

namespace quorate::api::etcd {

namespace {

using models::etcd::exchange::SnapshotWriter;

constexpr std::size_t blob_bytes = 32U << 10U;
// Of the state, measured at a time: others who wait for a thread come in between.
constexpr std::size_t measured_at_once = 16U << 20U;

// `gathered`: the state of a sharded keyspace, which has no rows of a replica.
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
  SnapshotStream(Core& core, http::Call& call, std::shared_ptr<SnapshotWriter> file)
      : callers_(core.callers), user_(core.callers.name_of(call)), call_(&call), file_(std::move(file)) {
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
    while (measured_ && call_->has_room()) {
      if (sent_ == file_->bytes()) return finish();
      send_blob();
    }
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
  bool measured_ = false;
  storage::Sha256 hash_;
  std::string buffer_;
  std::size_t at_ = 0;
  std::uint64_t sent_ = 0;
  etcdserverpb::ResponseHeader header_;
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

void send_state(Core& core, const CallPtr& call, std::shared_ptr<const storage::Reader> gathered) {
  const auto file = begin(core.backend(), std::move(gathered));
  auto stream = std::make_unique<SnapshotStream>(core, *call, file);
  SnapshotStream& measured = *stream;
  call->attach(std::move(stream));
  if (call->open()) measure(core, call, file, measured);
}

}  // namespace

void send_snapshot(Core& core, const CallPtr& call) {
  if (core.shards() == nullptr) return send_state(core, call, nullptr);
  core.shards()->gather([&core, call](Shards::Gathered state) {
    if (call->open())
      state ? send_state(core, call, *std::move(state)) : call->finish(status_of(state.error()));
  });
}

}  // namespace quorate::api::etcd
