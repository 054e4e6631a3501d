#include "etcd/api/upkeep.h"

#include <spdlog/spdlog.h>

#include "api/proto/rpc.pb.h"
#include "core/codec.h"
#include "etcd/model/users.h"

namespace quorate::api::etcd {

Upkeep::Upkeep(boost::asio::io_context& io, Backend& backend, Tasks tasks)
    : backend_(backend),
      tasks_(std::move(tasks)),
      publish_timer_(io),
      compact_timer_(io),
      audit_timer_(io),
      audits_(io) {}

void Upkeep::start() {
  publish();
  if (tasks_.compaction.wanted()) after(compact_timer_, tasks_.compaction.interval(), &Upkeep::compact);
  if (tasks_.audit_period > Duration::zero()) after(audit_timer_, tasks_.audit_period, &Upkeep::audit);
}

void Upkeep::stop() {
  alive_.reset();
  for (auto* timer : {&publish_timer_, &compact_timer_, &audit_timer_}) timer->cancel();
}

void Upkeep::after(boost::asio::steady_timer& timer, Duration wait, void (Upkeep::*task)()) {
  if (!alive_) return;
  timer.expires_after(wait);
  timer.async_wait([this, task, alive = std::weak_ptr(alive_)](boost::system::error_code cancelled) {
    if (!cancelled && !alive.expired()) (this->*task)();
  });
}

// The name and the client URLs go through the log, so that every member can list them.
void Upkeep::publish() {
  const models::etcd::Publish own{.node = backend_.head().self, .info = tasks_.self};
  const auto published = backend_.model().published();
  if (const auto known = published.find(own.node); known != published.end() && known->second == own.info)
    return;
  backend_.propose(models::etcd::command(models::etcd::Op::publish, codec::encode(own).view()),
                   [this, alive = std::weak_ptr(alive_)](const replica::Outcome<Bytes>& outcome) {
                     if (alive.expired() || outcome || outcome.error() == replica::Failure::stopping) return;
                     after(publish_timer_, 500ms, &Upkeep::publish);
                   });
}

void Upkeep::compact() {
  const Instant now(std::chrono::steady_clock::now().time_since_epoch());
  const auto upto = tasks_.compaction.observe(now, backend_.model().revision());
  if (const auto head = backend_.head(); upto && head.leader == head.self) {
    etcdserverpb::CompactionRequest request;
    request.set_revision(*upto);
    spdlog::info("keyspace {}: compacting history up to revision {}", tasks_.keyspace, *upto);
    const Bytes command = models::etcd::command(models::etcd::Op::compact, request.SerializeAsString());
    backend_.propose(models::etcd::own(backend_.model().users(), command),
                     [](const replica::Outcome<Bytes>&) {});
  }
  after(compact_timer_, tasks_.compaction.interval(), &Upkeep::compact);
}

void Upkeep::audit() {
  backend_.when_settled([this, alive = std::weak_ptr(alive_)] {
    if (alive.expired()) return;
    (void)audits_.run(backend_.model().begin_audit(), [this](bool intact) {
      if (!intact) backend_.damaged("rows are not as they were written");
      after(audit_timer_, tasks_.audit_period, &Upkeep::audit);
    });
  });
}

}  // namespace quorate::api::etcd
