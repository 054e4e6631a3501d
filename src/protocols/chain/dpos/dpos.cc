#include "chain/dpos/dpos.h"

#include <algorithm>
#include <functional>

#include "core/codec.h"

namespace quorate::dpos {

// What one producer has said on a chain, without a block on another fork in between.
struct Confirmed {
  NodeId producer;
  std::uint64_t from = 0;
  std::uint64_t to = 0;
  std::uint64_t proposed = 0;  // to be irreversible, as of its last block
};
struct Term {  // a tally's own part
  std::uint64_t seed = 0;
  std::vector<Confirmed> confirmed;
};
BOOST_DESCRIBE_STRUCT(Confirmed, (), (producer, from, to, proposed))
BOOST_DESCRIBE_STRUCT(Term, (), (seed, confirmed))

namespace {

constexpr const char* produced_key = "produced";
constexpr const char* locked_key = "locked";
constexpr std::size_t usual_producers = 21;
constexpr std::size_t rounds_a_term = 3;

// A seal has one spelling, or anybody could make more blocks of one.
std::optional<Seal> seal_on(const chain::Block& block) {
  const auto seal = codec::decode<Seal>(block.seal);
  return seal && codec::encode(*seal) == block.seal ? std::optional(*seal) : std::nullopt;
}

std::string unsigned_text(const chain::Block& block, const Seal& seal) {
  chain::Block header = header_of(block);
  header.seal = codec::encode(Seal{seal.slot, seal.confirms, {}});
  return "produced" + chain::id_of(header);
}

Term term_of(const chain::Ledger::Known& known) {
  return codec::decode<Term>(known.tally.own).value_or(Term());
}

std::uint64_t number_under(const Recovered& recovered, const char* key) {
  const auto record = recovered.records.find(key);
  return record == recovered.records.end() ? 0 : codec::decode<std::uint64_t>(record->second).value_or(0);
}

// The highest block above `known` that lies between `from` and `upto` for two thirds and one of both sets.
std::uint64_t highest(const Term& term, std::uint64_t Confirmed::* upto, const std::vector<NodeId>& rear,
                      const std::vector<NodeId>& forward, std::uint64_t known) {
  const auto enough = [&](const std::vector<NodeId>& seated, std::uint64_t height) {
    const auto count = std::ranges::count_if(term.confirmed, [&](const Confirmed& each) {
      return each.from <= height && height <= each.*upto && std::ranges::binary_search(seated, each.producer);
    });
    return static_cast<std::size_t>(count) >= seated.size() * 2 / 3 + 1;
  };
  std::set<std::uint64_t> heights;
  for (const Confirmed& each : term.confirmed) heights.insert(each.*upto);
  for (auto height = heights.rbegin(); height != heights.rend() && *height > known; ++height) {
    if (enough(rear, *height) && enough(forward, *height)) return *height;
  }
  return known;
}

}  // namespace

std::size_t seats_of(const chain::Settings& settings) {
  return std::max<std::size_t>(option_of(settings, "producers", usual_producers), 1);
}

Delegated::Delegated(const chain::Settings& settings, std::size_t producers, const Recovered& recovered,
                     chain::Host* host)
    : Follower(settings, recovered, host),
      seats_(producers),
      produced_(number_under(recovered, produced_key)),
      locked_(number_under(recovered, locked_key)) {}

// ------------------------------------------------------------------------------------------------ elections

Delegated::Producers Delegated::elect(chain::Stakes stakes) const {
  std::ranges::stable_sort(stakes, std::greater<>(), &chain::Stake::weight);
  Producers elected;
  for (std::size_t i = 0; i < std::min(seats_, stakes.size()); ++i) elected.push_back(stakes[i].holder);
  std::ranges::sort(elected);
  return elected;
}

// Those who leave take turns until the change is irreversible. The order is another in each term: nobody is
// always behind the same one.
Delegated::Producers Delegated::turns(const chain::Ledger::Known& parent) const {
  const chain::Electorate electorate = electorate_of(parent.tally);
  Producers all;
  std::ranges::set_union(elect(electorate.rear), elect(electorate.forward), std::back_inserter(all));
  Rng order(term_of(parent).seed);
  for (std::size_t left = all.size(); left > 1; --left) std::swap(all[left - 1], all[order.below(left)]);
  return all;
}

// ------------------------------------------------------------------------------------------------ production

void Delegated::seal(chain::Block& block, std::uint64_t slot, std::uint64_t confirms) const {
  Seal seal{slot, confirms, {}};
  seal.signature = host().sign(block.producer, unsigned_text(block, seal));
  block.seal = codec::encode(seal);
}

bool Delegated::counts(const chain::Block& block, const chain::Ledger::Known& parent) {
  const auto seal = seal_on(block);
  if (!seal || !keeps_slot(block, seal->slot, parent) || seal->confirms > block.height) return false;
  const Producers order = turns(parent);
  return !order.empty() && block.producer == order[seal->slot % order.size()] &&
         host().verify(*electorate_of(parent.tally).find(block.producer), unsigned_text(block, *seal),
                       seal->signature) &&
         std::ranges::all_of(block.transactions, [&](const auto& each) { return valid(each); });
}

void Delegated::tick(Env& env, Out& out) {
  const std::uint64_t now = time(env), slot = slot_at(now);
  if (slot == slot_ || !ready(env)) return;
  slot_ = slot;
  const chain::Ledger::Known& parent = ledger_.top();
  const Producers order = turns(parent);
  if (order.empty() || order[slot % order.size()] != host().identity() || slot <= slot_at(parent.block.time))
    return;
  if (parent.tally.justified < locked_) return;  // others may have seen that become irreversible
  chain::Block block = next_block(now);
  std::erase_if(block.transactions, [&](const auto& each) { return !valid(each); });
  produce(env, std::move(block), slot, out);
}

// It confirms what came since its own last block, and nothing that could compete with that on another fork.
void Delegated::produce(Env& env, chain::Block block, std::uint64_t slot, Out& out) {
  seal(block, slot, block.height - std::min(block.height, produced_));
  publish_durably(env, block, out);
}

// Also of a block that it finds on its disk: a crash may have come before the records.
void Delegated::took(const chain::Block& block, Out& out) {
  if (block.producer != host().identity()) return;
  const std::uint64_t proposed = ledger_.find(chain::id_of(block))->tally.justified;
  if (block.height <= produced_ && proposed <= locked_) return;
  produced_ = std::max(produced_, block.height);
  locked_ = std::max(locked_, proposed);
  (void)out.persist(
      {PutRecord{produced_key, codec::encode(produced_)}, PutRecord{locked_key, codec::encode(locked_)}});
}

// ------------------------------------------------------------------------------------------- irreversibility

// Twice: a block that enough producers confirmed is proposed to be irreversible, and it is so when enough of
// them have produced behind that. One confirmation alone could be given on two forks.
bool Delegated::tally(chain::Ledger::Known& known, const chain::Ledger::Known& parent) {
  const chain::Block& block = known.block;
  const Seal seal = *seal_on(block);
  const Producers order = turns(parent);
  if (parent.block.height != 0) {
    const std::uint64_t before = slot_at(parent.block.time);
    for (std::uint64_t slot = before + 1; slot < std::min(seal.slot, before + 1 + order.size()); ++slot)
      known.tally.missed.push_back(order[slot % order.size()]);
  }
  Term term = term_of(parent);
  // Not by an id: its producer would try blocks until it liked the order.
  if (block.height % (rounds_a_term * order.size()) == 0) term.seed = block.height;
  const chain::Electorate electorate = electorate_of(parent.tally);
  const Producers rear = elect(electorate.rear), forward = elect(electorate.forward);
  std::erase_if(term.confirmed, [&](const Confirmed& each) {
    return !std::ranges::binary_search(rear, each.producer) &&
           !std::ranges::binary_search(forward, each.producer);
  });
  if (seal.confirms != 0) {
    const auto at = std::ranges::find(term.confirmed, block.producer, &Confirmed::producer);
    const std::uint64_t from = block.height - seal.confirms + 1;
    Confirmed& own =
        at != term.confirmed.end() ? *at : term.confirmed.emplace_back(Confirmed{block.producer, from});
    own.from = from > own.to + 1 ? from : std::min(own.from, from);
    own.to = block.height;
    own.proposed = known.tally.justified =
        highest(term, &Confirmed::to, rear, forward, known.tally.justified);
    known.tally.final = highest(term, &Confirmed::proposed, rear, forward, known.tally.final);
  }
  known.tally.own = codec::encode(term);
  return true;
}

std::unique_ptr<chain::Protocol> make_dpos(const chain::Settings& settings, Recovered recovered) {
  return std::make_unique<Erased<Delegated>>(std::in_place, settings, seats_of(settings), recovered);
}

}  // namespace quorate::dpos
