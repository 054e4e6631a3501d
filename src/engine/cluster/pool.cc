#include "cluster/pool.h"

#include <algorithm>
#include <utility>

#include "cluster/directory.h"
#include "cluster/rules.h"
#include "core/alternatives.h"
#include "core/codec.h"

namespace quorate::cluster {
namespace {

constexpr Duration between_tendings = 250ms;

template <class... Cases>
struct Each : Cases... {
  using Cases::operator()...;
};

}  // namespace

node::Recall Pool::recall(const Config& config) {
  return {group, [config](const auto& records) -> std::expected<node::Recall::Placed, std::string> {
            auto atlas = read_copy(records);
            if (!atlas) return std::unexpected(atlas.error());
            return placed_by(config, *std::move(atlas));
          }};
}

// Recovery has read the same records. Keyspaces may send to seats as soon as they start.
Pool::Pool(node::Node& node, KeyspaceId id, Config config, const Recovered& recovered)
    : site_{node, id, std::move(config), read_copy(recovered.records).value_or(Atlas())} {
  if (founded()) node.seat_by(*this);
}

void Pool::start() {
  if (site_.config.seed) copy_.offer(*site_.config.seed);
  if (!founded()) return;
  hosting_.start();
  follow_atlas(0);
  settle();
}

void Pool::close() {
  if (std::exchange(closed_, true)) return;
  const auto stops = std::unexpected(Refusal{false, "this node stops"});
  founding_.finish(stops);
  for (auto& [deadline, done] : std::exchange(until_files_, {})) done(stops);
  calls_.close();
  survey_.finish();
  router_.close();
}

// Requests.

void Pool::refresh(Done done) {
  if (closed_) return done(std::unexpected(Refusal{false, "this node stops"}));
  if (!founded()) {
    Done again = [this, done = std::move(done)](std::expected<void, Refusal> outcome) mutable {
      outcome ? refresh(std::move(done)) : done(std::move(outcome));
    };
    if (!site_.config.seed) return founding_.ask(std::move(again));
    until_files_.emplace_back(site_.now() + Calls::time_out, std::move(again));  // the seed is being written
    return;
  }
  // A token that is no change still goes through the directory's log, and its answer names the version.
  calls_.call_again(SetToken{}, [this, done = std::move(done)](std::expected<void, Refusal> outcome) mutable {
    if (!outcome || has_files()) return done(std::move(outcome));
    until_files_.emplace_back(site_.now() + Calls::time_out, std::move(done));
  });
}

void Pool::change(Change change, Done done) {
  if (closed_) return done(std::unexpected(Refusal{false, "this node stops"}));
  const auto health = pulse_.health();
  if (auto* create = std::get_if<Create>(&change)) {
    const auto avoid = nodes_to_avoid(atlas(), health, create->spec, site_.config.leader_pin);
    create->avoid.assign(avoid.begin(), avoid.end());
  }
  if (auto* admit = std::get_if<Admit>(&change)) admit->dead.assign(health.dead.begin(), health.dead.end());
  calls_.call(std::move(change), std::move(done));
}

void Pool::replace_file(const Adopt& file) {
  for (Adopt& each : site_.config.files) {
    if (each.spec.name == file.spec.name) each = file;
  }
}

void Pool::route(Router::Route route, Router::Routed done) {
  closed_ ? done(std::unexpected(replica::Failure::stopping), {})
          : router_.route(std::move(route), std::move(done));
}

// The founders have told who they are, too.
bool Pool::has_files() const {
  const auto listed = [this](const Adopt& file) {
    const KeyspaceRow* row = atlas().keyspace_named(file.spec.name);
    const node::Keyspace* own = site_.node.keyspace(file.spec.name);
    return (row != nullptr && !row->seats.empty()) || own == nullptr || own->byzantine();
  };
  const auto described = [this](const auto& each) {
    return !each.second.machine.name.empty() || !pulse_.alive(each.first);
  };
  return std::ranges::all_of(site_.config.files, listed) && std::ranges::all_of(atlas().nodes(), described);
}

// Frames.

void Pool::receive(NodeId from, const Bytes& frame) {
  auto envelope = codec::decode<Envelope>(frame);
  if (!envelope || closed_) return;
  if (!founded()) return receive_unfounded(from, *envelope);
  const NodeRow* sender = atlas().node(from);
  if (envelope->version != 0 && envelope->pool != atlas().head().pool) {
    if (sender != nullptr && of_other_pools_.insert(from).second)
      site_.say(node::Tap::Level::error,
                "node " + site_.name_of(from) + " is in another pool, and is not heard");
    return;
  }
  if (sender == nullptr) return;
  if (sender->duty == Duty::removed) {
    if (!std::holds_alternative<Dismissed>(envelope->body)) site_.send(from, Dismissed{});
    return;
  }
  if (!std::holds_alternative<Delta>(envelope->body)) copy_.heard(from, envelope->version);
  with_alternative(
      envelope->body,
      Each{[&](const Carried& carried) { deliver(from, carried); },
           [&](const Gossip& gossip) { pulse_.receive(from, gossip); },
           [&](const Aside& aside) {
             if (site_.listener != nullptr) site_.listener->told(from, aside.message);
           },
           [&](const Since& since) {
             if (since.version < atlas().version()) site_.send(from, atlas().since(since.version));
           },
           [&](Delta& delta) {
             copy_.offer(std::move(delta));
             copy_.heard(from, envelope->version);
           },
           [&](const Dismissed&) { site_.node.leave("node " + site_.name_of(from) + " says so"); },
           [&](const Call& call) { calls_.on(from, call); }, [&](const Called& called) { calls_.on(called); },
           [&](const Propose&) { site_.send(from, atlas().since(0)); }, [](const Willing&) {},
           [&](const Lull& lull) { sleep_.on(lull); }, [&](const Lulled& lulled) { sleep_.on(lulled); },
           [&](const Inquire& inquire) { survey_.on(from, inquire); },
           [&](Load& load) { survey_.on(from, std::move(load)); },
           [&](Asked& ask) { router_.on(from, std::move(ask)); },
           [&](Told& told) { router_.on(from, std::move(told)); }});
}

// Only a member of this node's keyspaces can bring it into a pool.
void Pool::receive_unfounded(NodeId from, Envelope& envelope) {
  if (!founding_.is_fellow(from)) return;
  if (const auto* propose = std::get_if<Propose>(&envelope.body)) return founding_.on(from, *propose);
  if (const auto* willing = std::get_if<Willing>(&envelope.body)) return founding_.on(from, *willing);
  if (!founding_.objection().empty()) return;
  auto* delta = std::get_if<Delta>(&envelope.body);
  if (delta == nullptr) return copy_.heard(from, envelope.version);
  if (std::ranges::count(delta->nodes, site_.self(), &NodeRow::id) != 0) copy_.offer(std::move(*delta));
}

void Pool::carry(const node::Keyspace& from, NodeId to, Bytes frame) {
  const KeyspaceId keyspace = is_seat(to) ? KeyspaceId() : node::keyspace_id(from.name());
  site_.send(node_of(to), Carried{from.self(), to, keyspace, std::move(frame)});
}

// A frame for an earlier seat of the same keyspace must not reach the present one: it would answer for what
// that one has promised.
void Pool::deliver(NodeId from, const Carried& carried) {
  if (node_of(carried.from) != from) return;
  node::Keyspace* keyspace =
      site_.node.find(is_seat(carried.to) ? KeyspaceId(carried.to.value) : carried.keyspace);
  if (keyspace != nullptr && keyspace->self() == carried.to) keyspace->receive(carried.from, carried.frame);
}

// The atlas.

void Pool::persisted(Ticket upto) {
  const auto before = closed_ ? std::nullopt : copy_.persisted(upto);
  if (!before) return;
  follow_atlas(*before);
  // Others would hear of it with the next gossip. A removed node is told before its link closes.
  const node::Keyspace* directory = replica(directory_serial);
  const bool leads = directory != nullptr && directory->leader() == directory->self();
  if (!leads && (*before != 0 || site_.config.seed)) return;
  const Delta delta = atlas().since(*before);
  for (const auto& [id, row] : atlas().nodes()) {
    if (row.duty != Duty::removed) site_.send(id, delta);
    if (row.duty == Duty::removed && row.version > *before) site_.send(id, Dismissed{});
  }
}

void Pool::follow_atlas(Version before) {
  const auto is_new = [before](const auto& each) { return each.second.version > before; };
  if (before == 0 || std::ranges::any_of(atlas().nodes(), is_new)) {
    site_.node.seat_by(*this);
    pulse_.follow_atlas();
  }
  for (const KeyspaceRow* row : atlas().changed_since(before)) {
    if (site_.open.contains(row->serial)) steward_.look_at(row->serial);
  }
  if (before == 0) site_.set_timer(Timer::tend, between_tendings);
  site_.settle_soon();
}

// Does what keyspaces could not from within their calls.
void Pool::settle() {
  site_.settles_soon = false;
  if (!atlas().has(site_.self())) return site_.node.leave("the pool's directory says so");
  if (node::Keyspace* directory = replica(directory_serial)) {
    const Atlas& original = static_cast<Directory&>(directory->model()).atlas();
    if (original.version() > atlas().version()) copy_.offer(original.since(atlas().version()));
  }
  const bool moved = hosting_.settle();
  if (moved) {
    for (const auto& [serial, keyspace] : site_.open) {
      if (!keyspace->asleep()) steward_.look_at(serial);
    }
  }
  const bool news = std::exchange(settled_, atlas().version()) != atlas().version();
  if ((std::exchange(site_.has_news, false) || moved || news) && site_.listener != nullptr)
    site_.listener->changed();
  founding_.finish({});
  calls_.finish();
  describe_self();
  steward_.adopt_files();
  if (until_files_.empty() || !has_files()) return;
  for (auto& [deadline, done] : std::exchange(until_files_, {})) done({});
}

void Pool::describe_self() {
  const Describe describe{site_.self(), machine_};
  if (describing_ || atlas().node(site_.self())->machine == describe.machine || !effect_of(describe, atlas()))
    return;
  describing_ = true;
  calls_.call_again(describe, [this](const auto&) { describing_ = false; });
}

// Time.

void Pool::timer(TimerId id) {
  if (closed_) return;
  if (id.value >= static_cast<std::uint64_t>(Timer::first_of_pulse)) return pulse_.timer(id);
  switch (static_cast<Timer>(id.value)) {
    case Timer::tend: return tend();
    case Timer::settle: return settle();
    case Timer::calls: return calls_.timer();
    case Timer::founding: return founding_.timer();
    case Timer::steward: return steward_.timer();
    case Timer::lull: return sleep_.timer();
    case Timer::survey: return survey_.finish();
    case Timer::router: return router_.timer();
    case Timer::first_of_pulse: return;
  }
}

void Pool::tend() {
  site_.set_timer(Timer::tend, between_tendings);
  if (!atlas().has(site_.self())) return;
  describe_self();
  steward_.adopt_files();
  hosting_.tend();
  planner_.look();
  roles_.tend();
  sleep_.tend();
  survey_.tend();
  while (!until_files_.empty() && until_files_.front().first <= site_.now()) {
    Done done = std::move(until_files_.front().second);
    until_files_.erase(until_files_.begin());
    done(std::unexpected(Refusal{false, "a keyspace of the configuration has no leader"}));
  }
}

// What the node asks and tells.

node::Io::Addresses Pool::nodes() const {
  node::Io::Addresses all;
  for (const auto& [id, row] : atlas().nodes()) {
    if (row.duty != Duty::removed) all[id] = row.machine.peer_urls;
  }
  return all;
}

std::string Pool::key_of(NodeId node) const {
  const NodeRow* row = atlas().node(node);
  return row == nullptr ? std::string() : row->machine.key;
}

void Pool::changed(node::Keyspace& keyspace) {
  const KeyspaceRow* row = site_.row_of(keyspace);
  if (row != nullptr) steward_.look_at(row->serial);
}

void Pool::link_lost(NodeId node) {
  if (closed_) return;
  sleep_.doubt(node);
  router_.link_lost(node);
  if (site_.listener != nullptr) site_.listener->link_lost(node);
}

void Pool::standing_changed(NodeId node, Pulse::Standing standing) {
  standing == Pulse::Standing::alive ? sleep_.returned(node) : sleep_.doubt(node);
}

}  // namespace quorate::cluster
