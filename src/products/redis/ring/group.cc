#include "redis/ring/group.h"

#include <utility>

#include <fmt/format.h>

#include "core/codec.h"
#include "node/node.h"
#include "storage/memory_engine.h"

namespace quorate::eventual {
namespace {

constexpr Duration tend_interval = 100ms;
constexpr Duration sweep_interval = 2ms;

// A state whose log was given up has gone back in time. It may have keys whose tombstones are collected.
node::Opened without_old_rows(node::Node& node, node::Opened opened) {
  if (!opened.log.records.contains(node::Stateful::forgot_key)) return opened;
  opened.state.reset();
  const auto aside = opened.home->set_aside_live();
  auto fresh = aside ? opened.home->open_live() : std::unexpected(aside.error());
  if (!fresh) node.halt("keyspace '" + opened.config.name + "': " + fresh.error().what);
  opened.state = fresh ? *std::move(fresh) : storage::make_memory_engine();
  return opened;
}

}  // namespace

Group::Group(node::Node& node, node::Opened opened, Settings settings)
    : Stateful(node, without_old_rows(node, std::move(opened))), site_(node, *this, std::move(settings)) {}

void Group::start() {
  // A restored state is in no log. Its loss is noticed only behind a cut.
  if (site_.store.totals().rows != 0 && site_.charter.version == 0) {
    (void)write({});
    checkpoint();
  }
  follow_charter();
  site_.set_timer(Timer::tend, tend_at_ = site_.now());
}

void Group::close() {
  closed_ = true;
  requests_.close();
  walker_.close();
  coordinator_.close();
}

void Group::execute(models::redis::Batch batch, Requests::Answered done) {
  if (!closed_) requests_.execute(std::move(batch), std::move(done));
}

bool Group::lets_go(NodeId member) {
  if (!warden_.busy() && amended(site_.charter, Leave{member}) != site_.charter)
    warden_.propose(Leave{member});
  return site_.charter.had(member);
}

void Group::adopt(Charter charter) {
  if (charter.version <= site_.charter.version) return;
  const bool moved = site_.charter.moving();
  site_.adopt(std::move(charter));
  follow_charter();
  const Layout& next = site_.charter.next;
  if (moved || site_.charter.moving()) {
    site_.say(fmt::format("the ring {} {} members, with {} copies of a key",
                          site_.charter.moving() ? "moves to" : "has", next.hosts.size(), next.copies));
  }
}

void Group::follow_charter() {
  peers_.follow_charter();
  anti_entropy_.follow_charter();
  handoff_.follow_charter();
  rounds_.follow_charter();
  for (const auto& [member, peer] : peers_.all()) site_.greet(member);
}

// Whoever lags gets the charter, also a former member. Nothing else is taken from one that is no member.
void Group::receive(NodeId from, const Bytes& bytes) {
  const auto frame = codec::decode<Frame>(bytes);
  if (closed_ || !frame || frame->status.member == site_.self || node().node_of(frame->status.member) != from)
    return;
  const Status& status = frame->status;
  for (const Message& message : frame->messages) {
    if (const auto* charter = std::get_if<Charter>(&message)) adopt(*charter);
  }
  if (status.version < site_.charter.version) site_.send(status.member, site_.charter);
  if (status.version > site_.charter.version) site_.greet(status.member);
  if (!site_.charter.has(status.member) || !site_.charter.has(site_.self)) return;
  peers_.heard(status);
  site_.learn_defaults(status);
  site_.clock.see(status.time, site_.settings.unix_us());
  if (!rounds_.hear(status)) return;
  for (const Message& message : frame->messages)
    handle(status.member, message, status.charter == site_.charter_hash);
}

void Group::handle(NodeId from, const Message& message, bool same_charter) {
  if (const auto* fetch = std::get_if<Fetch>(&message)) return answer(from, *fetch);
  if (const auto* put = std::get_if<Put>(&message)) return answer(from, *put);
  if (const auto* fetched = std::get_if<Fetched>(&message)) return coordinator_.on(from, *fetched);
  if (const auto* stored = std::get_if<Stored>(&message)) {
    coordinator_.on(from, *stored);
    handoff_.on(from, *stored);
    return anti_entropy_.on(from, *stored);
  }
  if (const auto* list = std::get_if<List>(&message)) return walker_.on(from, *list, same_charter);
  if (const auto* listed = std::get_if<Listed>(&message)) return walker_.on(from, *listed);
  if (const auto* gossip = std::get_if<Gossip>(&message)) return peers_.on(from, *gossip);
  if (!same_charter) return;  // the two would mean other ranges
  if (const auto* compare = std::get_if<Compare>(&message)) return anti_entropy_.on(from, *compare);
  if (const auto* compared = std::get_if<Compared>(&message)) return anti_entropy_.on(from, *compared);
}

void Group::answer(NodeId from, const Fetch& fetch) {
  const std::string_view key = fetch.key.view();
  if (key.size() < key_head_bytes) return;
  const Excerpt own = site_.store.excerpt(key, fetch.parts);
  Fetched fetched{fetch.tag, site_.owns_whole(range_of(key)), own.row, own.witness};
  const bool same = hash_of(key, fetched.row->view()) == fetch.hash;
  if (same) fetched.row.reset();
  site_.send(from, std::move(fetched), same ? 0 : site_.counted[range_of(key)]);
}

// A member that is about to go takes nothing. One whose disk is nearly full takes what makes no row larger.
void Group::answer(NodeId from, const Put& put) {
  const std::string_view key = put.key.view();
  const auto value = value_in(put.row);
  if (!value || key.size() < key_head_bytes || !site_.charter.places(site_.self)) return;
  constexpr std::size_t of_tombstones = 256;
  if (node().low_on_space() &&
      put.row.size() > site_.store.excerpt(key, parts_of(*value)).row.size() + of_tombstones)
    return;
  site_.store.merge(key, *value, *site_.round);
  if (put.tag.id != 0) site_.send(from, Stored{put.tag}, site_.mark());
}

void Group::timer(TimerId id) {
  if (closed_) return;
  if (id.value >= static_cast<std::uint64_t>(Timer::first_of_gossip)) return peers_.timer(id);
  static_cast<Timer>(id.value) == Timer::tend ? tend() : coordinator_.timer();
}

void Group::tend() {
  peers_.tend(std::max(site_.now() - tend_at_, Duration()));
  if (auto newer = warden_.newer_charter()) adopt(*std::move(newer));
  warden_.tend();
  requests_.tend();
  walker_.tend();
  bool sweeps = false;
  if (takes_part()) {
    sweeps = rounds_.sweep();
    anti_entropy_.tend();
    handoff_.tend();
    rounds_.tend();
  }
  site_.set_timer(Timer::tend, tend_at_ = site_.now() + (sweeps ? sweep_interval : tend_interval));
}

bool Group::turn() {
  if (closed_) return false;
  const std::vector<Message> own = site_.end_turn();
  for (const Message& message : own) handle(site_.self, message, true);
  return !own.empty();
}

}  // namespace quorate::eventual
