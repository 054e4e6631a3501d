#include "etcd/api/maintenance.h"

#include "etcd/api/choices.h"
#include "etcd/api/downgrade.h"
#include "etcd/api/snapshot.h"
#include "etcd/model/downgrade.h"

namespace quorate::api::etcd {

namespace pb = etcdserverpb;

void MaintenanceService::add_to(Router& router) {
  router.unary<pb::StatusRequest, pb::StatusResponse>(
      "/etcdserverpb.Maintenance/Status", [this](CallPtr call, const Message&) { status(std::move(call)); });
  router.unary<pb::MoveLeaderRequest, pb::MoveLeaderResponse>(
      "/etcdserverpb.Maintenance/MoveLeader",
      [this](CallPtr call, const Message& m) { move_leader(std::move(call), m); });
  router.unary<pb::HashKVRequest, pb::HashKVResponse>(
      "/etcdserverpb.Maintenance/HashKV", [this](const CallPtr& call, const Message& m) {
        pb::HashKVRequest request;
        if (!parse(*call, m, request)) return;
        if (Shards* shards = core_.shards())
          return shards->hash_kv(request.revision(), core_.answering(call));
        core_.answer(*call, core_.model().hash_kv(request));
      });
  router.unary<pb::HashRequest, pb::HashResponse>(
      "/etcdserverpb.Maintenance/Hash", [this](const CallPtr& call, const Message&) {
        core_.settled(call, [this](const CallPtr& ready) { hash(*ready); });
      });
  router.unary<pb::AlarmRequest, pb::AlarmResponse>(
      "/etcdserverpb.Maintenance/Alarm", [this](CallPtr call, Message m) {
        pb::AlarmRequest request;
        if (!parse(*call, m, request)) return;
        if (Status bad = check_choices(models::etcd::Op::alarm, m.view()); !bad.ok())
          return call->finish(std::move(bad));
        core_.propose(std::move(call), models::etcd::Op::alarm, std::move(m));
      });
  router.unary<pb::DefragmentRequest, pb::DefragmentResponse>(
      "/etcdserverpb.Maintenance/Defragment", [this](CallPtr call, const Message&) {
        // The engine gives space back by itself, in time; this makes it happen now.
        ++core_.counters.defragmenting;
        core_.backend().defragment(
            [this, call = std::move(call), began = http::Clock::now()](const storage::IoResult<void>& done) {
              --core_.counters.defragmenting;
              const std::chrono::duration<double> took = http::Clock::now() - began;
              core_.counters.defragmentations.note(took.count());
              if (!done) return call->finish({Code::unknown, done.error().what});
              Core::reply(*call, pb::DefragmentResponse());  // etcd's have no header
            });
      });
  router.unary<pb::DowngradeRequest, pb::DowngradeResponse>(
      "/etcdserverpb.Maintenance/Downgrade",
      [this](CallPtr call, const Message& m) { answer_downgrade(core_, std::move(call), m); });
  router.server_stream<pb::SnapshotRequest, pb::SnapshotResponse>(
      "/etcdserverpb.Maintenance/Snapshot",
      [this](const CallPtr& call, const Message&) { send_snapshot(core_, call); });
}

// The first four bytes of the state's digest: equal at all members that applied the same commands.
void MaintenanceService::hash(http::Call& call) {
  std::uint32_t hash = 0;
  const Bytes digest = core_.model().digest();
  for (const char c : digest.view().substr(0, 4)) hash = hash << 8U | static_cast<unsigned char>(c);
  pb::HashResponse response;
  core_.fill(*response.mutable_header());
  response.set_hash(hash);
  Core::reply(call, response);
}

void MaintenanceService::status(CallPtr call) {
  auto& backend = core_.backend();
  const auto now = backend.status();
  pb::StatusResponse response;
  core_.fill(*response.mutable_header());
  response.set_version(server_version);
  response.set_storageversion(cluster_version);
  const auto bytes = static_cast<std::int64_t>(core_.state_bytes());
  response.set_dbsize(bytes);  // as in etcd, what the quota is compared with
  response.set_dbsizeinuse(bytes);
  response.set_dbsizequota(static_cast<std::int64_t>(backend.most_state_bytes()));
  response.set_leader(now.leader.value);
  response.set_raftindex(now.committed.value);
  response.set_raftappliedindex(now.applied.value);
  response.set_raftterm(now.epoch.value);
  auto& downgrade = *response.mutable_downgradeinfo();
  downgrade.set_targetversion(models::etcd::downgrade_target(core_.model().published()));
  downgrade.set_enabled(!downgrade.targetversion().empty());
  response.set_islearner(backend.head().learner);
  if (now.leader.none()) response.add_errors(fault::no_leader.text);
  if (now.rejoining)
    response.add_errors(
        "quorate: this member's log was damaged. It does not vote until the other members have restored the "
        "lost entries");
  for (const auto& alarm : core_.model().alarms()) {  // as etcd 3.4 prints its messages
    response.add_errors("memberID:" + to_string(alarm.member) +
                        " alarm:" + pb::AlarmType_Name(static_cast<pb::AlarmType>(alarm.type)) + " ");
  }
  Core::reply(*call, response);
}

void MaintenanceService::move_leader(CallPtr call, const Message& message) {
  pb::MoveLeaderRequest request;
  if (!parse(*call, message, request)) return;
  const auto now = core_.backend().status();
  const NodeId target(request.targetid());
  const quorate::Member* member = now.membership.find(target);
  if (member == nullptr || member->role != Role::voter) return call->finish(fault::bad_leader_transferee);
  core_.backend().transfer(target, [call = std::move(call)](const replica::Outcome<Bytes>& outcome) {
    if (!outcome) return call->finish(status_of(outcome.error()));
    Core::reply(*call, pb::MoveLeaderResponse());  // nor have these
  });
}

}  // namespace quorate::api::etcd
