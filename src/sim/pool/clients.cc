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

// At any replica that is open, be it joining or retiring. A node's copy tells where they are.
void Clients::ask(const std::string& name, std::uint64_t key, OpKind kind, std::function<void()> then) {
  Resident* at = scene_->any_that_runs();
  const cluster::KeyspaceRow* row = at != nullptr ? at->pool().atlas().keyspace_named(name) : nullptr;
  std::vector<cluster::Seat> seats = row != nullptr ? row->seats : std::vector<cluster::Seat>();
  std::erase_if(seats, [](const cluster::Seat& seat) { return seat.stage == cluster::Stage::gone; });
  node::Keyspace* keyspace = nullptr;
  if (!seats.empty()) {
    at = scene_->residents.at(slot_of(at->pool().atlas().node_of(scene_->one_of(seats).id))).get();
    if (at->runs()) keyspace = at->pool().replica(row->serial);
  } else if (at != nullptr) {
    keyspace = at->machine().node().keyspace(name);
  }
  if (keyspace == nullptr) {
    ++unanswered_;
    return then();
  }
  const std::size_t place = history_.size();
  const std::string full = name + "/" + std::to_string(key);
  history_.push_back({.client = place, .kind = kind, .key = full, .invoked = ++order_});
  ++open_;
  const Machine* machine = &at->machine();
  if (kind == OpKind::get) {
    using Mode = replicated_log::ReadMode;
    keyspace->read(
        scene_->leases && scene_->rng.chance(0.5) ? Mode::lease : Mode::quorum,
        [this, place, keyspace, machine, full, then = std::move(then)](const replica::Outcome<Index>& fresh) {
          const auto result =
              fresh ? std::optional(keyspace->model().query(Bytes::copy(full))) : std::nullopt;
          end(place, machine->dead() ? std::nullopt : result, then);
        });
  } else {
    check::Operation& op = history_.back();
    op.argument = std::to_string(place);
    if (kind == OpKind::cas) op.expected = seen_[full];
    const RegisterCommand command{kind, place + 1, Bytes::copy(full), Bytes::copy(op.argument),
                                  op.expected ? std::optional(Bytes::copy(*op.expected)) : std::nullopt};
    Checks* checks = &scene_->judge.group(name).checks;
    auto done = [this, place, machine, checks,
                 then = std::move(then)](const replica::Outcome<Bytes>& outcome) {
      if (machine->dead()) return end(place, std::nullopt, then);
      if (outcome) checks->acknowledged(place + 1);
      if (!outcome && !in_doubt(outcome.error())) checks->refused(place + 1);
      end(place, outcome ? std::optional(*outcome) : std::nullopt, then);
    };
    keyspace->propose(codec::encode(command), std::move(done));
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
