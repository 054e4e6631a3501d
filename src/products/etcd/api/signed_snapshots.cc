#include "etcd/api/signed_snapshots.h"

#include <boost/asio/steady_timer.hpp>

#include "api/proto/signed.pb.h"
#include "etcd/model/exchange/snapshot_writer.h"

namespace quorate::api::etcd {

struct SignedSnapshots::Kept {
  static constexpr std::size_t part_bytes = 1U << 20U;

  explicit Kept(boost::asio::io_context& io) : expiry(io) {}

  // One bounded piece of work, off the reactor. False if the state is damaged.
  bool advance() {
    if (!measured) {
      measured = file->measure(16 * part_bytes);
      return !measured || !file->flaw();
    }
    buffer.erase(0, part_bytes);
    file->fill(buffer, part_bytes);
    ++parts_made;
    return true;
  }
  [[nodiscard]] std::uint64_t remaining() const {
    return file->bytes() - std::min<std::uint64_t>(file->bytes(), parts_made * part_bytes);
  }

  std::string name;
  std::shared_ptr<const storage::Reader> state;
  boost::asio::steady_timer expiry;
  CallPtr call;  // waits for the part `wanted`
  std::uint64_t wanted = 0;
  bool busy = false;  // another thread uses the fields below
  std::unique_ptr<models::etcd::exchange::SnapshotWriter> file;
  bool measured = false;
  std::uint64_t parts_made = 0;
  std::string buffer;  // begins with the last part made
};

void SignedSnapshots::keep(std::string_view name, std::shared_ptr<const storage::Reader> state) {
  constexpr std::size_t most_kept = 4;
  if (std::ranges::find(kept_, name, &Kept::name) != kept_.end()) return;
  if (kept_.size() == most_kept) kept_.pop_front();
  const auto& kept = kept_.emplace_back(std::make_shared<Kept>(core_.io()));
  kept->name = name;
  kept->state = std::move(state);
  expire_later(kept);
}

void SignedSnapshots::expire_later(const std::shared_ptr<Kept>& kept) {
  kept->expiry.expires_after(std::chrono::minutes(1));
  kept->expiry.async_wait(
      [this, alive = std::weak_ptr(alive_), weak = std::weak_ptr(kept)](const auto& cancelled) {
        if (!cancelled && !alive.expired()) std::erase(kept_, weak.lock());
      });
}

void SignedSnapshots::serve(const CallPtr& call, const std::string& name, std::uint64_t part) {
  const auto found = std::ranges::find(kept_, name, &Kept::name);
  if (found == kept_.end() || part < (*found)->wanted)
    return call->finish({Code::unavailable, "quorate: this node no longer has that part of the snapshot"});
  const auto& kept = *found;
  if (!kept->file) {
    // The revision stands for the index, and the epoch is the first: the file must be the same everywhere.
    const Index index(static_cast<std::uint64_t>(models::etcd::load_state(*kept->state).revision));
    const models::etcd::exchange::Origin origin{index, Epoch(1), core_.backend().status().membership.members};
    kept->file = std::make_unique<models::etcd::exchange::SnapshotWriter>(kept->state, origin,
                                                                          core_.model().inspection());
  }
  // The client goes on once enough other nodes have answered.
  if (const auto overtaken = std::exchange(kept->call, call))
    overtaken->finish({Code::unavailable, "quorate: a later part of the snapshot was asked for"});
  kept->wanted = part;
  if (!kept->busy) work(std::shared_ptr(kept));  // the last part takes it off the list
}

void SignedSnapshots::work(const std::shared_ptr<Kept>& kept) {
  expire_later(kept);
  if (!kept->call->open()) return;
  if (kept->parts_made > kept->wanted) return reply(kept);
  if (kept->measured && kept->remaining() == 0)
    return kept->call->finish({Code::out_of_range, "quorate: the snapshot has no such part"});
  const auto go_on = [this, kept](bool sound) {
    kept->busy = false;
    if (sound) return work(kept);
    std::erase(kept_, kept);
    core_.backend().damaged(*kept->file->flaw());
    kept->call->finish({Code::unavailable, "quorate: the state of this member is damaged"});
  };
  kept->busy = true;
  core_.aside().run([kept] { return kept->advance(); }, go_on);
}

void SignedSnapshots::reply(const std::shared_ptr<Kept>& kept) {
  quoratepb::SnapshotPartResponse response;
  core_.fill(*response.mutable_header(), 0);
  response.set_remaining_bytes(kept->remaining());
  response.set_blob(kept->buffer.substr(0, Kept::part_bytes));
  Core::reply(*kept->call, response);
  if (kept->remaining() == 0) std::erase(kept_, kept);
}

}  // namespace quorate::api::etcd
