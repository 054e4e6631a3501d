#include "etcd/shard/keeper.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "core/codec.h"
#include "etcd/model/alarms.h"
#include "etcd/model/users.h"
#include "etcd/shard/history.h"

namespace quorate::shard {
namespace {

constexpr Duration between_surveys = 1s;
// The leader asks more, since it splits. Else the questions would grow with gateways times shards.
constexpr Duration between_surveys_of_any = 20ms;
constexpr Duration between_idle_surveys = 30s;
constexpr Duration load_window = 5s;
constexpr Duration least_age_to_merge = 30s;
constexpr std::size_t most_endings_at_once = 1024;
constexpr std::int64_t most_parts = 16;

// For a keyspace that has too few keys to tell.
std::vector<std::string> even_cuts(std::uint32_t parts) {
  constexpr std::uint32_t letters = 26;
  std::vector<std::string> cuts;
  for (std::uint32_t i = 1; i < parts; ++i) {
    const std::uint32_t at = i * letters * letters / parts;
    cuts.emplace_back(1, static_cast<char>('a' + at / letters));
    if (parts > letters) cuts.back().push_back(static_cast<char>('a' + at % letters));
  }
  return cuts;
}

}  // namespace

void Keeper::changed() {
  if (!reach_.host.leads()) return;
  reshaper_.tend();
  for (const auto& [shard, endings] : root_.endings()) {
    if (!delivering_.contains(shard)) deliver_endings(shard);
  }
  if (root_.purging() && !purging_) purge();
}

void Keeper::tend() {
  changed();
  const auto gone = [this](const auto& each) { return each.first != 0 && !root_.knows(each.first); };
  std::erase_if(known_, gone);
  std::erase_if(reach_.seen, gone);
  for (const Shard* shard : root_.shards()) look_at(*shard);
  if (!root_.sharded()) {
    const etcd::Activity done = reach_.host.model().activity();
    measure(known_[0], done.puts + done.deletions + done.ranges);
  }
  add_up();
  tend_groups();
  tend_transactions();
  tend_readers();
  if (reach_.host.leads() && reach_.settings.policy.automatic && !balancing_ && !root_.reshape()) balance();
}

// ---- Sizes and loads.

std::int64_t Keeper::bytes_of(ShardId shard) const {
  const auto seen = reach_.seen.find(shard);
  return seen == reach_.seen.end() ? 0 : seen->second.standing.bytes;
}

std::uint64_t Keeper::load(ShardId shard) const {
  const auto known = known_.find(shard);
  return known == known_.end() ? 0 : known->second.load;
}

void Keeper::add_up() {
  bytes_ = keys_ = 0;
  for (const Shard* shard : root_.shards()) {
    const Standing& standing = reach_.seen[shard->id].standing;
    bytes_ += standing.bytes;
    keys_ += standing.keys;
  }
}

void Keeper::measure(Known& known, std::uint64_t requests) {
  const Instant now = reach_.host.now();
  const bool first = known.measured == Instant();
  if (!first && now - known.measured < load_window) return;
  if (!first)
    known.load = (std::max(requests, known.requests) - known.requests) /
                 static_cast<std::uint64_t>((now - known.measured) / 1s);
  known.measured = now;
  known.requests = requests;
}

void Keeper::look_at(const Shard& shard) {
  const Instant now = reach_.host.now();
  Known& known = known_.try_emplace(shard.id, Known{.since = now}).first->second;
  const Reach::Seen& seen = reach_.seen[shard.id];
  const Standing& standing = seen.standing;
  if (standing.closed != 0) measure(known, standing.writes + seen.queries);
  if (standing.divergences != 0 && reach_.host.leads() && !alarming_) alarm(shard.id, standing.diverged);
  const bool level =
      standing.closed >= shard.last && standing.compacted >= root_.floor(shard.id) && !standing.sweeping;
  const Duration least =
      reach_.host.leads() ? Duration() : between_surveys_of_any * static_cast<int>(root_.count());
  const bool due = known.surveyed == Instant() ||
                   now - known.surveyed >= std::max(least, level ? between_idle_surveys : between_surveys);
  if (!known.asking && due) survey(shard.id);
}

Future<Nothing> Keeper::survey(ShardId shard) {
  known_.try_emplace(shard, Known{.since = reach_.host.now()}).first->second.asking = true;
  const Revision floor = root_.floor(shard);
  // An idle shard has no turn that would bring it a compaction.
  if (reach_.host.leads() && reach_.seen[shard].standing.compacted < floor)
    co_await reach_.force(shard, floor, reach_.host.now());
  // It needs the latest turn, so one whose owner is gone is given up before a client has to wait for it.
  Query query = reach_.query_of(shard, root_.revision(), AskStanding());
  co_await reach_.ask(shard, std::move(query), reach_.host.now() + 2 * reach_.settings.patience);
  if (const auto known = known_.find(shard); known != known_.end()) {
    known->second.asking = false;
    known->second.surveyed = reach_.host.now();
  }
  co_return Nothing();
}

// ---- The leader's work.

// A replaced shard stays for as long as a request may wait to hear from it what came of its turn.
void Keeper::tend_groups() {
  const Instant now = reach_.host.now();
  if (root_.untouched() || now - groups_tended_ < reach_.settings.patience) return;
  groups_tended_ = now;
  for (const Shard* shard : root_.shards()) groups_[shard->id] = now;
  if (const auto& reshape = root_.reshape()) {
    for (const ShardId source : reshape->sources) groups_[source] = now;
    for (const Shard& target : reshape->targets) groups_[target.id] = now;
  }
  std::erase_if(groups_, [&](const auto& each) { return now - each.second > reach_.settings.timeout; });
  if (!reach_.host.leads()) return;
  std::map<ShardId, std::uint64_t> kept;
  for (const auto& [shard, known_at] : groups_) {
    const bool known = root_.serves(shard) && reach_.seen[shard].standing.closed != 0;
    kept[shard] = known ? static_cast<std::uint64_t>(std::max<std::int64_t>(bytes_of(shard), 1)) : 0;
  }
  reach_.host.keep_groups(std::move(kept), root_.next_id());
}

void Keeper::tend_transactions() {
  std::erase_if(open_since_, [this](const auto& each) { return !root_.transactions().contains(each.first); });
  if (!reach_.host.leads()) return;
  const Instant now = reach_.host.now();
  for (const auto& [revision, open] : root_.transactions()) {
    Instant& since = open_since_.try_emplace(revision, now).first->second;
    if (now - since < reach_.settings.timeout) continue;
    since = now;
    reach_.finish(revision);
  }
}

// A snapshot whose gateway has died must not keep the history for ever.
void Keeper::tend_readers() {
  std::erase_if(readers_, [this](const auto& each) { return !root_.readers().contains(each.first); });
  const Instant now = reach_.host.now();
  for (const auto& [reader, signs] : root_.readers()) {
    auto& [seen, since] = readers_.try_emplace(reader, signs, now).first->second;
    if (std::exchange(seen, signs) != signs || !reach_.host.leads()) since = now;
    if (now - since < 4 * reach_.settings.timeout) continue;
    since = now;
    reach_.tell(KeepHistory{reader, true}, reach_.deadline());
  }
}

// The sequencer forgets an end once the shard has it, even if it waits there for an earlier turn.
Future<Nothing> Keeper::deliver_endings(ShardId shard) {
  delivering_.insert(shard);
  while (reach_.host.leads() && root_.endings().contains(shard)) {
    Deliver deliver;
    for (const auto& [revision, work] : root_.endings().at(shard)) {
      if (deliver.works.size() == most_endings_at_once) break;
      deliver.works.push_back(work);
    }
    const RootCommand delivered = Delivered{shard, deliver.works.back().turn.first};
    const Reply reply = co_await reach_.send(shard, std::move(deliver), reach_.deadline());
    if (reply.status == Status::silent || reply.status == Status::gone || reply.status == Status::malformed)
      break;
    co_await reach_.tell(delivered, reach_.deadline());
  }
  delivering_.erase(shard);
  co_return Nothing();
}

Future<Nothing> Keeper::alarm(ShardId shard, NodeId member) {
  alarming_ = true;
  reach_.host.warn(fmt::format("the replicas of shard {} have different states", shard));
  const Bytes command =
      etcd::own(reach_.host.model().users(), etcd::raise_alarm(etcdserverpb::CORRUPT, member));
  const Host::Answer raised = co_await reach_.host.propose(command);
  const ShardCommand alarmed = Diverge{member, true};
  if (raised) co_await reach_.send(shard, alarmed, reach_.deadline());
  alarming_ = false;
  co_return Nothing();
}

Future<Nothing> Keeper::purge() {
  purging_ = true;
  const RootCommand command = Purge();
  while (reach_.host.leads() && root_.purging()) co_await reach_.tell(command, reach_.deadline());
  purging_ = false;
  co_return Nothing();
}

// ---- Splits and merges.

Future<std::vector<std::string>> Keeper::cuts(ShardId shard, AskCuts ask) {
  if (shard == 0) co_return choose_cuts(root_.rows(), root_.revision(), ask);
  Query query = reach_.query_of(shard, root_.revision(), ask);
  const Reply reply = co_await reach_.ask(shard, std::move(query), reach_.deadline());
  co_return codec::decode<std::vector<std::string>>(reply.body).value_or(std::vector<std::string>());
}

Future<Nothing> Keeper::balance() {
  balancing_ = true;
  Future<BeginReshape> splitting = root_.sharded() ? next_split() : first_shards();
  BeginReshape begin = co_await splitting;
  if (begin.cuts.empty()) begin = next_merge();
  const bool waits = begin.home && (root_.purging() || !root_.readers().empty());
  if (!waits && (!begin.cuts.empty() || begin.sources.size() > 1)) {
    const std::string objection = co_await reshaper_.reshape(std::move(begin));
    if (!objection.empty() && objection != objection_)
      reach_.host.warn("shards stay as they are: " + objection);
    objection_ = objection;
    if (!objection.empty()) co_await reach_.host.after(reach_.settings.patience);
  }
  balancing_ = false;
  co_return Nothing();
}

Future<BeginReshape> Keeper::first_shards() {
  const Policy& policy = reach_.settings.policy;
  const auto by_size = root_.state().bytes / static_cast<std::int64_t>(policy.bytes) + 1;
  const bool hot = load(0) > policy.load;
  const AskCuts ask{
      std::max({policy.least, static_cast<std::uint32_t>(std::min(by_size, most_parts)), hot ? 2U : 1U}),
      hot};
  BeginReshape begin;
  if (ask.parts > 1) begin.cuts = co_await cuts(0, ask);
  if (begin.cuts.size() + 1 < policy.least) begin.cuts = even_cuts(policy.least);
  co_return begin;
}

// The shard that is furthest beyond its size or its load. Else the largest, while there are too few.
Future<BeginReshape> Keeper::next_split() {
  const Policy& policy = reach_.settings.policy;
  const auto shards = root_.shards();
  ShardId worst = 0;
  double excess = shards.size() < policy.least ? 0 : 1;
  for (const Shard* shard : shards) {
    const double by_size = static_cast<double>(bytes_of(shard->id)) / static_cast<double>(policy.bytes);
    const double its =
        std::max(by_size, static_cast<double>(load(shard->id)) / static_cast<double>(policy.load));
    if (its <= excess || known_[shard->id].indivisible == shard->last || reach_.is_silent(shard->id))
      continue;
    worst = shard->id;
    excess = its;
  }
  BeginReshape begin;
  if (worst == 0) co_return begin;
  const Revision last = root_.find(worst)->last;
  const auto parts =
      std::clamp<std::int64_t>(bytes_of(worst) / static_cast<std::int64_t>(policy.bytes) + 1, 2, most_parts);
  const AskCuts ask{static_cast<std::uint32_t>(parts), load(worst) > policy.load};
  begin.sources.push_back(worst);
  begin.cuts = co_await cuts(worst, ask);
  if (begin.cuts.empty()) known_[worst].indivisible = last;
  co_return begin;
}

// Far below what would split them again.
BeginReshape Keeper::next_merge() const {
  const Policy& policy = reach_.settings.policy;
  const auto shards = root_.shards();
  const auto rests = [this](const Shard& shard) {
    const auto known = known_.find(shard.id);
    return known != known_.end() && reach_.host.now() - known->second.since >= least_age_to_merge &&
           known->second.measured != Instant() && !reach_.is_silent(shard.id);
  };
  for (std::size_t i = 1; i < shards.size() && shards.size() > policy.least; ++i) {
    const Shard& left = *shards[i - 1];
    const Shard& right = *shards[i];
    if (!right.by_hand && rests(left) && rests(right) && load(left.id) + load(right.id) <= policy.load / 4 &&
        std::cmp_less_equal(bytes_of(left.id) + bytes_of(right.id), policy.bytes / 4))
      return merge_of(left, right);
  }
  return {};
}

BeginReshape Keeper::merge_of(const Shard& left, const Shard& right) const {
  const Policy& policy = reach_.settings.policy;
  return {.sources = {left.id, right.id},
          .home = policy.goes_home && policy.least <= 1 && root_.count() == 2 && !root_.needs_a_shard()};
}

}  // namespace quorate::shard
