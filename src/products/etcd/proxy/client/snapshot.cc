#include "etcd/proxy/client/snapshot.h"

#include "api/proto/signed.pb.h"
#include "backup/label.h"
#include "etcd/api/maintenance.h"
#include "etcd/proxy/client/administration.h"

namespace quorate::proxy {

void Snapshot::next(const Told& done) {
  if (last_.remaining_bytes() != 0) return fetch(done);
  if (parts_ != 0) {
    complete_ = true;
    last_.set_blob(hash_.sum());
    return done(last_);
  }
  cluster_.order(models::etcd::Op::snapshot, name_, metadata_,
                 [this, self = shared_from_this(), done](const Verdict& taken) {
                   if (!taken) return done(std::unexpected(taken.error()));
                   *last_.mutable_header() = cluster_.header(taken->revision);
                   last_.mutable_header()->set_cluster_id(taken->cluster);
                   last_.set_version(api::etcd::server_version);
                   fetch(done);
                 });
}

// A node reads its whole state before it gives the first part.
void Snapshot::fetch(const Told& done) {
  quoratepb::SnapshotPartRequest request;
  request.set_name(name_);
  request.set_part(parts_++);
  Nodes& nodes = cluster_.nodes();
  poll(nodes, {"/quoratepb.Signed/SnapshotPart", request.SerializeAsString(), metadata_},
       {nodes.witnesses(), Compare::content, long_patience},
       [this, self = shared_from_this(), done](const std::optional<Vote>& agreed, const Votes& votes) {
         if (!agreed) return done(std::unexpected(votes.disagreement(cluster_.nodes())));
         if (!agreed->status.ok()) return done(std::unexpected(agreed->status));
         quoratepb::SnapshotPartResponse part;
         part.ParseFromString(agreed->body);
         // The nodes leave the label out, because their parts must be alike. They do not tell their protocol.
         if (parts_ == 1 && part.blob().size() >= backup::label_offset + backup::label_bytes) {
           const backup::Label label{.model = "etcd",
                                     .cluster = ClusterId(last_.header().cluster_id()),
                                     .position = static_cast<std::uint64_t>(last_.header().revision()),
                                     .time = backup::unix_seconds()};
           part.mutable_blob()->replace(backup::label_offset, backup::label_bytes, backup::encode(label));
         }
         hash_.add(part.blob());
         last_.set_remaining_bytes(part.remaining_bytes());
         last_.set_blob(std::move(*part.mutable_blob()));
         done(last_);
       });
}

}  // namespace quorate::proxy
