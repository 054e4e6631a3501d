#include "sim/pool/clients.h"

#include <iterator>
#include <utility>

#include "check/linearizability.h"
#include "core/codec.h"
#include "sim/kernel/draw.h"
#include "sim/workloads/register_model.h"

namespace quorate::sim::pool {
namespace {

using check::OpKind;

constexpr std::uint64_t keys = 2;

}  // namespace

void Clients::burst() {
  if (stopped_) return;
  Rng& rng = scene_->rng;
  scene_->in(exponential(rng, std::max<Duration>(20ms, 2500ms / (scene_->plot.keyspaces + 1))),
             [this] { burst(); });
  const cluster::Atlas* atlas = scene_->newest_atlas();
  std::string name = file_keyspace;
  if (atlas != nullptr && atlas->keyspaces().size() > 1) {
    const auto skip = static_cast<std::ptrdiff_t>(rng.between(1, atlas->keyspaces().size() - 1));
    name = std::next(atlas->keyspaces().begin(), skip)->second.spec.name;
  }
  for (std::uint64_t client = rng.between(1, 3); client != 0; --client) go_on(name, rng.between(1, 25));
}

void Clients::go_on(const std::string& keyspace, std::uint64_t left) {
  if (left == 0 || stopped_) return;
  const OpKind kind =
      scene_->one_of<OpKind>({OpKind::get, OpKind::get, OpKind::put, OpKind::put, OpKind::cas});
  ask(keyspace, scene_->rng.below(keys), kind, [this, keyspace, left] {
    scene_->in(exponential(scene_->rng, 10ms), [this, keyspace, left] { go_on(keyspace, left - 1); });
  });
}

void Clients::read_everything() {
  for (const auto& [serial, row] : scene_->newest_atlas()->keyspaces()) {
    if (serial == cluster::directory_serial) continue;
    for (std::uint64_t key = 0; key < keys; ++key) ask(row.spec.name, key, OpKind::get, [] {});
  }
}

// Any that is open, be it joining or retiring. A node's copy tells where they are. `at` becomes its node.
node::Keyspace* Clients::any_replica(const std::string& name, Resident*& at) {
  const cluster::KeyspaceRow* row = at->pool().atlas().keyspace_named(name);
  std::vector<cluster::Seat> seats = row != nullptr ? row->seats : std::vector<cluster::Seat>();
  std::erase_if(seats, [](const cluster::Seat& seat) { return seat.stage == cluster::Stage::gone; });
  if (seats.empty()) return at->machine().node().keyspace(name);
  at = scene_->residents.at(slot_of(at->pool().atlas().node_of(scene_->one_of(seats).id))).get();
  return at->runs() ? at->pool().replica(row->serial) : nullptr;
}

// One in three asks the router of any node. The others ask a replica, as the server's clients do.
void Clients::ask(const std::string& name, std::uint64_t key, OpKind kind, std::function<void()> then) {
  Resident* at = scene_->any_that_runs();
  const cluster::KeyspaceRow* row = at != nullptr ? at->pool().atlas().keyspace_named(name) : nullptr;
  const bool routed = row != nullptr && !row->seats.empty() && scene_->judge.groups().contains(name) &&
                      scene_->rng.below(3) == 0;
  node::Keyspace* keyspace = at != nullptr && !routed ? any_replica(name, at) : nullptr;
  if (keyspace == nullptr && !routed) {
    ++unanswered_;
    return then();
  }
  const std::size_t place = history_.size();
  const std::string full = name + "/" + std::to_string(key);
  check::Operation& op = history_.emplace_back(
      check::Operation{.client = place, .kind = kind, .key = full, .invoked = ++order_});
  ++open_;
  const bool reads = kind == OpKind::get;
  const bool by_lease = reads && scene_->leases && scene_->rng.chance(0.5);
  if (!reads) op.argument = std::to_string(place);
  if (kind == OpKind::cas) op.expected = seen_[full];
  const RegisterCommand command{kind, place + 1, Bytes::copy(full), Bytes::copy(op.argument),
                                op.expected ? std::optional(Bytes::copy(*op.expected)) : std::nullopt};
  const Bytes request = reads ? Bytes::copy(full) : codec::encode(command);
  auto done = [this, place, reads, machine = &at->machine(), checks = &scene_->judge.group(name).checks,
               then = std::move(then)](const replica::Outcome<Bytes>& outcome) {
    if (machine->dead()) return end(place, std::nullopt, then);
    if (!reads && outcome) checks->acknowledged(place + 1);
    if (!reads && !outcome && !in_doubt(outcome.error())) checks->refused(place + 1);
    end(place, outcome ? std::optional(*outcome) : std::nullopt, then);
  };
  using Kind = cluster::Asked::Kind;
  const cluster::Asked asked{.kind = !reads     ? Kind::command
                                     : by_lease ? Kind::lease_query
                                                : Kind::query,
                             .request = request};
  if (routed) {
    at->pool().route({row->serial, asked.kind, request},
                     [done](const replica::Outcome<Bytes>& outcome, NodeId) { done(outcome); });
  } else {
    scene_->patience.asked(scene_->judge.group(name), keyspace->self(),
                           [this, place] { return history_[place].returned.has_value(); });
    cluster::carry_out(*keyspace, asked, done);
  }
  at->machine().settle();
}

// A client whose operation has no outcome gives up, or the search for an order would take too long.
void Clients::end(std::size_t at, const std::optional<Bytes>& result, const std::function<void()>& then) {
  --open_;
  if (!result) {
    ++unanswered_;
    return;
  }
  const RegisterResult told = codec::decode<RegisterResult>(*result).value();
  check::Operation& op = history_[at];
  op.returned = ++order_;
  op.succeeded = told.succeeded;
  if (told.value) op.observed = told.value->str();
  if (op.kind == OpKind::get) seen_[op.key] = op.observed;
  ++scene_->result.acknowledged;
  then();
}

void Clients::judge() {
  const check::Finding finding = check::check_linearizable(history_);
  if (!finding.ok()) scene_->kernel.verdict.fail("linearizability", finding.explanation);
}

}  // namespace quorate::sim::pool
