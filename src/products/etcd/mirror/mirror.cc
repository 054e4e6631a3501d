#include "etcd/mirror/mirror.h"

#include <algorithm>
#include <optional>

#include <fmt/format.h>

#include "etcd/mirror/compare.h"
#include "etcd/mirror/replay.h"

namespace quorate::client::mirror {
namespace {

using namespace std::chrono_literals;

// Why the target's revision is not the source's revision of that number; nothing if it is.
std::optional<std::string> divergence(Side& source, Side& target, std::int64_t revision) {
  if (!source.keeps(revision)) {
    return fmt::format("{} is at revision {}, which {} has {}.", target.name(), revision, source.name(),
                       revision > source.revision() ? "not reached" : "compacted");
  }
  Differences found;
  compare_keys({source, revision}, {target, revision}, true, found);
  if (found.count == 0) return std::nullopt;
  return fmt::format("the clusters differ at revision {}:{}", revision, found.text());
}

// Cluster ids can not tell: a cluster may be restored under its old id. A new lease shows at only one.
void require_two_clusters(Side& source, Side& target) {
  if (source.head().cluster_id() != target.head().cluster_id() || target.frozen() != source.frozen()) return;
  pb::LeaseGrantRequest request;
  request.set_ttl(10);
  if (source.lease(target.call(rpc::lease_grant, request).id(), false).grantedttl() > 0)
    throw Broken("both lists of endpoints lead to the same cluster; name Quorate's with --endpoints");
}

class Mirror {
 public:
  Mirror(Side& source, Side& target, const Plan& plan)
      : source_(source), target_(target), plan_(plan), leases_(source, target, plan.lease_keeper) {}

  void run() {
    begin();
    if (const auto users = differing_users(); users.count != 0)
      tell("warning", "Users differ, and the mirror does not copy them:" + users.text());
    for (Time due; !plan_.cut_over_wanted(); follow()) {
      if (Clock::now() < due) continue;
      replay_->check();
      leases_.align();
      tell("following", fmt::format("Revision {}, {} behind.", position_, source_.revision() - position_));
      due = Clock::now() + 5s;
    }
    cut_over();
  }

 private:
  void tell(const char* event, const std::string& text) const { plan_.tell(event, position_, text); }

  void begin() {
    position_ = target_.revision();
    const auto why = divergence(source_, target_, position_);
    if (why && !plan_.overwrite && target_.count() != 0) {
      throw Broken(
          fmt::format("{}\nRestore {} from a new snapshot of {}, or let --overwrite delete its keys.", *why,
                      target_.name(), source_.name()));
    }
    if (target_.frozen()) target_.set_frozen(false);  // by a cut-over in the other direction
    if (why) return copy();
    replay_.emplace(target_, leases_, position_);
    tell("begun", fmt::format("Both are equal at revision {}. Revisions keep their numbers.", position_));
  }

  // Keys are created one by one in their original order, because locks and elections queue by it.
  void copy() {
    renumbered_ = true;
    position_ = source_.revision();
    tell("warning",
         "Revisions get new numbers: restart clients that watch or cache after the cut-over. "
         "To keep the numbers, begin from a snapshot.");
    std::vector<Revision> keys;
    for (Records records(source_, position_); records.get() != nullptr; records.next())
      *keys.emplace_back(1).front().mutable_kv() = *records.get();
    std::ranges::stable_sort(keys, {},
                             [](const Revision& key) { return key.front().kv().create_revision(); });
    pb::DeleteRangeRequest all;
    all.set_key(every_key);
    all.set_range_end(every_key);
    replay_.emplace(target_, leases_, target_.call(rpc::delete_range, all).header().revision());
    replay_->write(keys);
    tell("begun", fmt::format("Copied {} keys of revision {}.", keys.size(), position_));
  }

  void open_watch() {
    if (!source_.keeps(position_)) {
      throw Broken(fmt::format("{} has compacted revision {}, which the mirror still needs; begin again",
                               source_.name(), position_));
    }
    auto stream = source_.client().open(rpc::watch);
    if (!stream) return;
    pb::WatchRequest request;
    request.mutable_create_request()->set_key(every_key);
    request.mutable_create_request()->set_range_end(every_key);
    request.mutable_create_request()->set_start_revision(position_ + 1);
    watch_.emplace(std::move(*stream)).send(request);
  }

  // Writes the revisions that arrive within a moment. A response never holds half a revision.
  void follow() {
    if (!watch_) open_watch();
    std::vector<Revision> revisions;
    while (watch_ && (revisions.empty() || watch_->ready())) {
      auto response = watch_->read(Clock::now() + 100ms);
      if (!response && response.error().code == Code::deadline_exceeded && !watch_->ready()) break;
      if (response && !response->canceled()) {
        for (auto& event : *response->mutable_events()) add(std::move(event), revisions);
        continue;
      }
      watch_.reset();
      source_.client().next_endpoint();
      back_off();
    }
    replay_->write(revisions);
    position_ += std::ssize(revisions);
  }

  void add(mvccpb::Event event, std::vector<Revision>& revisions) const {
    const std::int64_t revision = event.kv().mod_revision();
    if (revisions.empty() || revision != position_ + std::ssize(revisions)) revisions.emplace_back();
    if (const auto due = position_ + std::ssize(revisions); revision != due)
      throw Broken(fmt::format("{} sent revision {} instead of {}", source_.name(), revision, due));
    revisions.back().push_back(std::move(event));
  }

  void catch_up() {
    for (const std::int64_t goal = source_.revision(); position_ < goal;) follow();
    leases_.align();
  }

  Differences differing_users() {
    Differences found;
    if (!plan_.ignore_users) compare_users(source_, target_, found);
    return found;
  }

  // The long comparison comes before the freeze, so that writers wait only for the last few revisions.
  void cut_over() {
    catch_up();
    auto found = differing_users();
    compare_keys({source_, position_}, {target_, replay_->revision()}, !renumbered_, found);
    if (found.count != 0) throw Broken("no cut-over, because the clusters differ:" + found.text());
    catch_up();
    tell("freezing", fmt::format("Freezing {}. To undo that, run 'alarm disarm' there.", source_.name()));
    try {
      source_.set_frozen(true);
      catch_up();
      leases_.renew();
      replay_->check();
    } catch (const Broken& broken) {
      throw Broken(
          fmt::format("{}\nThe cut-over is not done, and {} may be frozen. Run the mirror again, or "
                      "run 'alarm disarm' there.",
                      broken.what(), source_.name()));
    }
    tell("done", fmt::format("Cut over at revision {0}: {1} has every write that {2} acknowledged. "
                             "Stop {2}, and point the clients to {1}.",
                             position_, target_.name(), source_.name()));
  }

  Side& source_;
  Side& target_;
  const Plan& plan_;
  Leases leases_;
  std::optional<Replay> replay_;
  std::optional<Stream<pb::WatchRequest, pb::WatchResponse>> watch_;
  std::int64_t position_ = 0;  // the newest revision of the source that the target has
  bool renumbered_ = false;
};

}  // namespace

void run(Side& source, Side& target, const Plan& plan) {
  require_two_clusters(source, target);
  Mirror(source, target, plan).run();
}

void check(Side& source, Side& target, const Plan& plan) {
  const std::int64_t revision = target.revision();
  const std::int64_t newest = source.revision();
  const bool same_history = !divergence(source, target, revision);
  Differences found;
  if (!plan.ignore_users) compare_users(source, target, found);
  compare_keys({source, newest}, {target, revision}, false, found);
  if (found.count == 0) {
    return plan.tell("equal", newest,
                     same_history && newest == revision ? "Both are equal, revisions included."
                                                        : "Both are equal, but for their revisions.");
  }
  const auto lag = fmt::format(" ({} is {} revisions behind)", target.name(), newest - revision);
  throw Broken(
      fmt::format("the clusters differ{}:{}", same_history && newest > revision ? lag : "", found.text()));
}

}  // namespace quorate::client::mirror
