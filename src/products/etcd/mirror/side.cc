#include "etcd/mirror/side.h"

#include <algorithm>
#include <thread>

namespace quorate::client::mirror {
namespace {

// The freeze is a CORRUPT alarm: no other request of etcd's API stops deletions and expiry as well as puts.
// This member id, "mirror" in ASCII, tells it from a real alarm.
constexpr std::uint64_t freezing_member = 0x6d6972726f72;

pb::RangeRequest probe(std::int64_t revision) {
  pb::RangeRequest request;
  request.set_key(every_key);
  request.set_count_only(true);
  request.set_revision(revision);
  return request;
}

}  // namespace

bool transient(const Status& status) {
  return status.code == Code::unavailable || status.code == Code::deadline_exceeded ||
         status.code == Code::unauthenticated || status.message == "etcdserver: too many requests" ||
         status.message == "etcdserver: revision of auth store is old";
}

Side::Side(std::string name, Options options) : name_(std::move(name)), client_(std::move(options)) {
  client_.require_leader();
}

void Side::fail(const Status& status) const { throw Broken(name_ + ": " + status.message); }

void back_off() { std::this_thread::sleep_for(std::chrono::milliseconds(100)); }

pb::ResponseHeader Side::head() { return call(rpc::range, probe(0)).header(); }

bool Side::keeps(std::int64_t revision) {
  const auto answer = ask(rpc::range, probe(revision));
  if (!answer && answer.error().code != Code::out_of_range) fail(answer.error());
  return answer.has_value();
}

std::int64_t Side::count(const std::string& key, const std::string& end) {
  auto request = probe(0);
  request.set_key(key);
  request.set_range_end(end);
  return call(rpc::range, request).count();
}

std::set<std::int64_t> Side::leases() {
  const auto listed = call(rpc::lease_leases);
  std::set<std::int64_t> ids;
  for (const auto& each : listed.leases()) ids.insert(each.id());
  return ids;
}

pb::LeaseTimeToLiveResponse Side::lease(std::int64_t id, bool with_keys) {
  pb::LeaseTimeToLiveRequest request;
  request.set_id(id);
  request.set_keys(with_keys);
  return call(rpc::lease_time_to_live, request);
}

void Side::set_frozen(bool frozen) {
  pb::AlarmRequest request;
  request.set_action(frozen ? pb::AlarmRequest::ACTIVATE : pb::AlarmRequest::DEACTIVATE);
  request.set_alarm(pb::CORRUPT);
  request.set_memberid(freezing_member);
  call(rpc::alarm, request);
}

bool Side::frozen() {
  return std::ranges::any_of(call(rpc::alarm).alarms(),
                             [](const auto& alarm) { return alarm.memberid() == freezing_member; });
}

Records::Records(Side& side, std::int64_t revision) : side_(side) {
  request_.set_key(every_key);
  request_.set_range_end(every_key);
  request_.set_revision(revision);
  request_.set_limit(64);
  page_ = side_.call(rpc::range, request_);
}

// A server counts all remaining keys for each page, so pages grow until they are large.
void Records::next() {
  constexpr std::size_t page_bytes = 16U << 20U;
  if (++at_ < page_.kvs_size() || !page_.more()) return;
  request_.set_key(page_.kvs(at_ - 1).key() + '\0');
  request_.set_limit(page_.ByteSizeLong() < page_bytes ? 2 * request_.limit() : request_.limit() / 2 + 1);
  page_ = side_.call(rpc::range, request_);
  at_ = 0;
}

}  // namespace quorate::client::mirror
