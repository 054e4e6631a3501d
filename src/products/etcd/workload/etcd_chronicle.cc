#include "etcd/workload/etcd_chronicle.h"

#include <algorithm>

#include <fmt/format.h>
#include <xxhash.h>

#include "api/proto/rpc.pb.h"
#include "core/codec.h"
#include "etcd/model/signed_batch.h"
#include "sim/workloads/agreed_tick.h"
#include "sim/workloads/parse.h"

namespace quorate::sim {

namespace {

namespace etcd = models::etcd;
namespace pb = etcdserverpb;

constexpr std::int64_t shortest_ttl = 1;  // seconds; a lease asked for with less gets this

std::uint64_t hash_of(const Bytes& bytes) { return XXH3_64bits(bytes.data(), bytes.size()); }

constexpr const char* other_realm = "signed for another realm";

std::string part_of_batch(const EtcdChronicle::Place& place) {
  return fmt::format("[error {}, revision {}: {}]", static_cast<int>(place.error), place.revision,
                     place.told);
}

template <class Items>
std::string sorted_words(const Items& items) {
  std::string words;
  for (const auto& item : std::multiset<typename Items::value_type>(items.begin(), items.end()))
    words += fmt::format("{},", item);
  return words;
}

}  // namespace

std::vector<EtcdChronicle::Expiry> EtcdChronicle::committed(const replica::Command& command, Index index,
                                                            Moment now, std::optional<Duration> agreed) {
  agreed_ = agreed;
  std::vector<Expiry> expired;
  if (command.body.empty()) return expired;
  std::string_view body = command.body.view();
  EtcdRules::Asker asker;
  if (!etcd::take_caller(body, asker.caller)) return expired;
  Place place = carry_out(body, asker, now, expired);
  place.index = index;
  places_.try_emplace(hash_of(command.body), std::move(place));
  return expired;
}

EtcdChronicle::Place EtcdChronicle::carry_out(std::string_view command, const EtcdRules::Asker& asker,
                                              Moment now, std::vector<Expiry>& expired) {
  const auto op = static_cast<etcd::Op>(command.front());
  const std::string_view request = command.substr(1);
  Place place;
  place.error = rules_.refusal(op, request, asker, std::bind_front(&EtcdChronicle::attached, this));
  if (place.error == etcd::Error::none) {
    place.told = execute(op, request, now, expired);
    place.error = rules_.execute(op, request, asker, place.told);
  }
  place.revision = revision();
  return place;
}

std::set<std::string> EtcdChronicle::attached(std::optional<std::int64_t> lease) const {
  std::set<std::string> keys;
  for (const auto& [id, each] : leases_) {
    if (!lease || *lease == id) keys.insert(each.keys.begin(), each.keys.end());
  }
  return keys;
}

EtcdChronicle::Place EtcdChronicle::in_words(std::string_view command, const etcd::Result& result) {
  static constexpr etcd::Error of_the_store[] = {etcd::Error::lease_not_found, etcd::Error::lease_exists,
                                                 etcd::Error::compacted, etcd::Error::future_revision};
  Place place;
  place.revision = result.revision;
  if (std::ranges::count(of_the_store, result.error) == 0) place.error = result.error;
  if (result.error != etcd::Error::none) return place;
  const std::string_view body = result.body.view();
  switch (static_cast<etcd::Op>(command.front())) {
    case etcd::Op::txn: place.told = in_words(parse<pb::TxnResponse>(body)); break;
    case etcd::Op::list_writers: place.told = body; break;
    case etcd::Op::alarm: {
      const auto response = parse<pb::AlarmResponse>(body);
      for (const auto& each : response.alarms())
        place.told += fmt::format("{} of {},", static_cast<int>(each.alarm()), each.memberid());
      break;
    }
    case etcd::Op::lease_time_to_live: {
      const auto response = parse<pb::LeaseTimeToLiveResponse>(body);
      place.told = fmt::format("{} s {}", response.grantedttl(), sorted_words(response.keys()));
      break;
    }
    case etcd::Op::lease_leases: {
      const auto response = parse<pb::LeaseLeasesResponse>(body);
      std::vector<std::int64_t> ids;
      for (const auto& each : response.leases()) ids.push_back(each.id());
      place.told = sorted_words(ids);
      break;
    }
    case etcd::Op::signed_batch: {
      const auto sent = etcd::SignedBatch::parse(Bytes::copy(command.substr(1))).value();
      const auto receipt = codec::decode<etcd::Receipt>(result.body).value_or(etcd::Receipt());
      if (receipt.verdict == etcd::Receipt::Verdict::other_realm) place.told = other_realm;
      for (std::size_t i = 0; i < std::min(receipt.results.size(), sent.batch.commands.size()); ++i) {
        const auto each = codec::decode<etcd::Result>(receipt.results[i]).value_or(etcd::Result());
        place.told += part_of_batch(in_words(sent.batch.commands[i].view(), each));
      }
      break;
    }
    default: break;
  }
  return place;
}

std::string EtcdChronicle::execute(etcd::Op op, std::string_view request, Moment now,
                                   std::vector<Expiry>& expired) {
  switch (op) {
    case etcd::Op::signed_batch: {
      const auto sent = etcd::SignedBatch::parse(Bytes::copy(request)).value();
      if (sent.batch.realm != rules_.realm) return other_realm;
      const EtcdRules::Asker asker{{sent.batch.user, sent.batch.auth_revision}, sent.key, sent.name};
      std::string told;
      for (const Bytes& each : sent.batch.commands)
        told += part_of_batch(carry_out(each.view(), asker, now, expired));
      if (rules_.writers.empty() || rules_.writers.contains(sent.key)) ++rules_.batches;
      return told;
    }
    case etcd::Op::lease_time_to_live: {
      const auto asked = parse<pb::LeaseTimeToLiveRequest>(request);
      const auto at = leases_.find(asked.id());
      return fmt::format("{} s {}", at == leases_.end() ? 0 : at->second.ttl,
                         sorted_words(attached(asked.keys() ? asked.id() : 0)));
    }
    case etcd::Op::lease_leases: {
      std::vector<std::int64_t> ids;
      for (const auto& [id, lease] : leases_) ids.push_back(id);
      return sorted_words(ids);
    }
    case etcd::Op::put: {
      const auto put = parse<pb::PutRequest>(request);
      if (put.lease() == 0 || leases_.contains(put.lease())) this->put(put.key(), put.value(), put.lease());
      return {};
    }
    case etcd::Op::txn: return execute(parse<pb::TxnRequest>(request));
    case etcd::Op::delete_range: {
      const auto del = parse<pb::DeleteRangeRequest>(request);
      std::vector<Change> changes;
      const auto end = keys_.lower_bound(del.range_end());
      for (auto at = keys_.lower_bound(del.key()); del.key() < del.range_end() && at != end; ++at) {
        if (at->second.there()) changes.push_back({at->first, std::nullopt});
      }
      erase(std::move(changes));
      return {};
    }
    case etcd::Op::compact: {
      const auto wanted = parse<pb::CompactionRequest>(request).revision();
      if (wanted > compacted_ && wanted <= revision()) compacted_ = wanted;
      return {};
    }
    case etcd::Op::lease_grant: {
      const auto grant = parse<pb::LeaseGrantRequest>(request);
      const auto ttl = std::max(grant.ttl(), shortest_ttl);
      leases_.try_emplace(grant.id(), Lease{.ttl = ttl, .since = now});
      return {};
    }
    case etcd::Op::lease_keep_alive: {
      const auto at = leases_.find(parse<pb::LeaseKeepAliveRequest>(request).id());
      if (at == leases_.end()) return {};
      at->second.since = now;
      at->second.ticks = 0;
      at->second.expiry.reset();
      return {};
    }
    case etcd::Op::lease_revoke: {
      const auto id = parse<pb::LeaseRevokeRequest>(request).id();
      if (leases_.contains(id)) end_lease(id);
      return {};
    }
    case etcd::Op::tick: {
      const auto told = codec::decode<etcd::Tick>(Bytes::copy(request));
      if (!told) return {};
      const auto tick = agreed_ ? agreed_tick(*agreed_, last_tick_, ticks_) : *told;
      if (tick && tick->behind == ticks_) this->tick(*tick, now, expired);
      return {};
    }
    default: return {};  // changes neither keys nor leases
  }
  return {};
}

void EtcdChronicle::tick(const etcd::Tick& tick, Moment now, std::vector<Expiry>& expired) {
  const bool same = tick.now.node == last_tick_.node && tick.now.incarnation == last_tick_.incarnation;
  if (same) log_time_ += std::min(tick.now.shown - last_tick_.shown, etcd::longest_tick);
  last_tick_ = tick.now;
  ++ticks_;
  constexpr Duration close = etcd::longest_tick * 3 / 4;
  if (!same || tick.now.node.none() || now - ticked_[1] > close) steady_since_ = now;
  std::vector<std::pair<Duration, std::int64_t>> due;
  for (auto& [id, lease] : leases_) {
    if (++lease.ticks == 2) {
      lease.expiry = log_time_ + std::chrono::seconds(lease.ttl);
      lease.begun = now;
    }
    if (lease.expiry && *lease.expiry <= log_time_) due.emplace_back(*lease.expiry, id);
  }
  std::ranges::sort(due);
  for (const auto& [expiry, id] : due) {
    const Lease& lease = leases_.at(id);
    expired.push_back({id, lease.ttl, lease.since});
    end_lease(id);
  }
  ticked_[1] = std::exchange(ticked_[0], now);
}

std::vector<EtcdChronicle::Expiry> EtcdChronicle::overdue(std::int64_t drift_ppm) const {
  std::vector<Expiry> overdue;
  for (const auto& [id, lease] : leases_) {
    if (!lease.expiry) continue;
    const Duration counted = ticked_[1] - std::max(lease.begun, steady_since_);
    if (counted - counted / 1'000'000 * drift_ppm >= std::chrono::seconds(lease.ttl))
      overdue.push_back({id, lease.ttl, lease.since});
  }
  return overdue;
}

void EtcdChronicle::put(const std::string& key, const std::string& value, std::int64_t lease) {
  next_revision({{key, value}});
  set(key, value, lease);
}

// In the revision that is current.
void EtcdChronicle::set(const std::string& key, const std::string& value, std::int64_t lease) {
  Key& row = keys_[key];
  if (row.lease != 0) leases_.at(row.lease).keys.erase(key);
  row.lease = lease;
  if (lease != 0) leases_.at(lease).keys.insert(key);
  row.values.emplace_back(revision(), value);
}

// All in one revision.
void EtcdChronicle::erase(std::vector<Change> changes) {
  if (changes.empty()) return;
  next_revision(changes);
  for (const Change& change : changes) erase(change.key);
}

// In the revision that is current.
void EtcdChronicle::erase(const std::string& key) {
  Key& row = keys_.at(key);
  if (row.lease != 0) leases_.at(row.lease).keys.erase(key);
  row.lease = 0;
  row.values.emplace_back(revision(), std::nullopt);
}

void EtcdChronicle::end_lease(std::int64_t id) {
  const auto keys = leases_.at(id).keys;
  std::vector<Change> changes;
  for (const auto& key : keys) changes.push_back({key, std::nullopt});
  erase(std::move(changes));
  leases_.erase(id);
}

std::optional<std::string> EtcdChronicle::value_at(const std::string& key, std::int64_t revision) const {
  const auto at = keys_.find(key);
  if (at == keys_.end()) return std::nullopt;
  const auto& values = at->second.values;
  const auto later = std::ranges::upper_bound(values, revision, {}, [](const auto& v) { return v.first; });
  return later == values.begin() ? std::nullopt : std::prev(later)->second;
}

std::optional<EtcdChronicle::Place> EtcdChronicle::place_of(const Bytes& command) const {
  const auto at = places_.find(hash_of(command));
  return at == places_.end() ? std::nullopt : std::optional(at->second);
}

}  // namespace quorate::sim
