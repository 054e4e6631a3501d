#include "redis/ring/site.h"

#include <algorithm>
#include <utility>

#include <xxhash.h>

#include "core/codec.h"
#include "node/node.h"

namespace quorate::eventual {
namespace {

constexpr const char* charter_key = "ring/charter";
constexpr const char* always_writable_key = "ring/always-writable";
constexpr std::size_t frame_bytes = 256U << 10U;  // then the next one begins

Charter first_charter(const node::Stateful& group, std::uint32_t copies) {
  if (const auto kept = group.records().find(charter_key); kept != group.records().end())
    return codec::decode<Charter>(kept->second).value_or(Charter());
  Charter first{.current = {copies}};
  for (const Member& founder : group.config().settings.initial.members) {
    first.members.push_back(founder.id);
    first.current.hosts.push_back({founder.id});
  }
  first.next = first.current;
  return first;
}

std::uint64_t hash_of_charter(const Charter& charter) {
  const Bytes bytes = codec::encode(charter);
  return XXH3_64bits(bytes.data(), bytes.size());
}

}  // namespace

// Serials begin with the number of the node's start, so they grow across restarts.
Site::Site(node::Node& its_node, node::Stateful& its_group, Settings its_settings)
    : node(its_node),
      group(its_group),
      settings(std::move(its_settings)),
      self(group.config().settings.self),
      store(
          group.state(), [this](storage::Batch batch) { wrote(group.write(std::move(batch))); },
          node.io().env().rng.next() >> 16U | 1U),
      clock(settings.max_drift),
      charter(first_charter(group, settings.n)),
      charter_hash(hash_of_charter(charter)),
      ring(ring_of(charter)),
      author_{store.totals().writer, node.incarnation() << 40U},
      last_id_(node.incarnation() << 40U) {}

Instant Site::now() const { return node.io().env().now; }

void Site::set_timer(Timer timer, Instant at) const {
  node.io().set_timer(group.id(), TimerId(static_cast<std::uint64_t>(timer)), at);
}

void Site::say(const std::string& words) const {
  node.tap().say(node::Tap::Level::info, "keyspace " + group.config().name + ": " + words);
}

Quorum Site::quorum(Quorum asked) const {
  const auto owners =
      std::min(charter.current.copies, static_cast<std::uint32_t>(charter.current.hosts.size()));
  const auto first_of = [owners](std::uint32_t own, std::uint32_t usual) {
    return own != 0 ? own : usual != 0 ? usual : owners / 2 + 1;
  };
  return {first_of(asked.r, settings.quorum.r), first_of(asked.w, settings.quorum.w), asked.n,
          asked.or_fewer};
}

Author& Site::author() {
  author_.time = clock.tick(settings.unix_us());
  author_.round = round.value_or(0);
  return author_;
}

void Site::adopt(Charter newer) {
  charter = std::move(newer);
  charter_hash = hash_of_charter(charter);
  ring = ring_of(charter);
  record(charter_key, codec::encode(charter));
}

void Site::note_first_start() {
  always_writable_ = group.records().contains(always_writable_key);
  if (always_writable_ || !settings.always_writable || group.records().contains(charter_key)) return;
  always_writable_ = true;
  record(always_writable_key, Bytes::literal("1"));
}

void Site::learn_defaults(const Status& status) {
  if (!status.always_writable && std::exchange(always_writable_, false)) record(always_writable_key, {});
}

void Site::record(const char* key, Bytes value) {
  store.commit();
  wrote(group.record(key, std::move(value)));
}

void Site::wrote(Ticket ticket) {
  ++marks_;
  writing_.push_back({ticket, now()});
}

void Site::persisted(Ticket upto) {
  if (!writing_.empty() && writing_.front().ticket <= upto)
    disk_time_ += (now() - writing_.front().since - disk_time_) / 8;
  for (; !writing_.empty() && writing_.front().ticket <= upto; writing_.pop_front()) ++durable_;
  while (!held_.empty() && durable(held_.begin()->first)) {
    auto [to, message] = std::move(held_.extract(held_.begin()).mapped());
    send(to, std::move(message));
  }
}

Duration Site::disk_time() const {
  return writing_.empty() ? disk_time_ : std::max(disk_time_, now() - writing_.front().since);
}

void Site::send(NodeId to, Message message, Mark after) {
  if (!durable(after)) {
    held_.emplace(after, std::pair(to, std::move(message)));
    return;
  }
  Parcel& parcel = outbox_[to];
  parcel.bytes += codec::encoded_size(message);
  parcel.messages.push_back(std::move(message));
  if (to != self && parcel.bytes >= frame_bytes) post(to, std::exchange(parcel, {}));
}

void Site::send_row(NodeId to, Tag tag, std::string_view key, Bytes row) {
  send(to, Put{tag, Bytes::copy(key), std::move(row)}, counted[range_of(key)]);
}

Status Site::status() const {
  return {self, charter.version, charter_hash, round, done, clock.last(), unix_ms(), always_writable_};
}

void Site::post(NodeId to, Parcel parcel) {
  group.send(to, codec::encode(Frame{status(), std::move(parcel.messages)}));
}

std::vector<Message> Site::end_turn() {
  store.commit();
  std::vector<Message> own;
  for (auto& [to, parcel] : std::exchange(outbox_, {})) {
    if (to == self) {
      own = std::move(parcel.messages);
    } else {
      post(to, std::move(parcel));
    }
  }
  return own;
}

}  // namespace quorate::eventual
