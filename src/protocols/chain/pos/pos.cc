#include "chain/pos/pos.h"

#include <algorithm>

#include "core/codec.h"
#include "crypto/sha256.h"

namespace quorate::pos {

// A checkpoint is voted for from the one that was justified when it was made. So all vote from one source.
struct Link {
  Checkpoint source;
  Checkpoint target;
};
struct Epochs {  // a tally's own part
  Checkpoint justified;
  std::vector<Link> open;  // to the last two checkpoints
  Bytes lot;               // the id of the genesis
  chain::Stakes slashed;
};
BOOST_DESCRIBE_STRUCT(Link, (), (source, target))
BOOST_DESCRIBE_STRUCT(Epochs, (), (justified, open, lot, slashed))

namespace {

constexpr const char* vote_key = "last_vote";
constexpr const char* proposed_key = "proposed";
constexpr std::size_t most_remembered = 32;  // votes of a validator, and as many of its blocks
constexpr std::size_t most_proofs = 4;       // in a block
constexpr std::size_t hash_size = 32;

// A seal has one spelling, or anybody could make more blocks of one.
std::optional<Seal> seal_in(const chain::Block& block) {
  const auto seal = codec::decode<Seal>(block.seal);
  return seal && codec::encode(*seal) == block.seal ? std::optional(*seal) : std::nullopt;
}

Epochs epochs_of(const chain::Ledger::Known& known) {
  if (known.block.height != 0) return codec::decode<Epochs>(known.tally.own).value_or(Epochs());
  const Bytes id = Bytes::copy(chain::id_of(known.block));
  return {{0, id}, {}, id, {}};
}

bool among(const chain::Stakes& all, NodeId node, const Bytes& key) {
  return std::ranges::count(all, chain::Stake{node, 0, key}) != 0;
}
bool is_for(const Vote& vote, const Link& link) {
  return vote.source == link.source && vote.target == link.target;
}
bool is_proposal(const Vote& vote) { return vote.source.height == vote.target.height; }

Vote proposal_of(const chain::Block& block, Seal seal) {
  Vote vote{block.producer, {seal.slot, {}}, {seal.slot, {}}, std::exchange(seal.signature, {})};
  chain::Block header = header_of(block);
  header.seal = codec::encode(seal);
  vote.target.id = Bytes::copy(chain::id_of(header));
  return vote;
}

std::string signed_vote(Vote vote) {
  vote.signature = {};
  return "vote" + codec::encode(vote).str();
}

// The two commandments: no two votes for targets of one height, and none around another. The first is also
// for blocks and their slots.
bool contradict(const Vote& a, const Vote& b) {
  if (is_proposal(a) != is_proposal(b)) return false;
  if (a.target.height == b.target.height) return a.target != b.target || a.source != b.source;
  const Vote& outer = a.target.height > b.target.height ? a : b;
  const Vote& inner = a.target.height > b.target.height ? b : a;
  return outer.source.height < inner.source.height;
}

bool two_thirds(const chain::Stakes& stakes, const std::set<NodeId>& voters) {
  std::uint64_t all = 0, weight = 0;
  for (const chain::Stake& each : stakes) {
    all += each.weight;
    if (voters.contains(each.holder)) weight += each.weight;
  }
  return weight * 3 > all * 2;
}

bool is_quorum(const std::vector<Vote>& votes, const chain::Electorate& electorate) {
  std::set<NodeId> voters;
  for (const Vote& each : votes) voters.insert(each.validator);
  return voters.size() == votes.size() && two_thirds(electorate.rear, voters) &&
         two_thirds(electorate.forward, voters);
}

}  // namespace

ProofOfStake::ProofOfStake(const chain::Settings& settings, const Recovered& recovered, chain::Host* host)
    : Follower(settings, recovered, host) {
  if (const auto slot = recovered.records.find(proposed_key); slot != recovered.records.end())
    proposed_ = codec::decode<std::uint64_t>(slot->second).value_or(0);
  const auto last = recovered.records.find(vote_key);
  if (last == recovered.records.end()) return;
  if (const auto vote = codec::decode<Vote>(last->second)) last_ = *vote;
  if (last_) votes_[last_->validator].push_back(*last_);
}

// --------------------------------------------------------------------------------------------- the lottery

// Nothing that a producer chooses goes into the lot. It would try blocks until all next slots were its own.
NodeId ProofOfStake::proposer(const chain::Ledger::Known& parent, std::uint64_t slot) const {
  const Epochs epochs = epochs_of(parent);
  const std::string drawn = crypto::sha256(epochs.lot.str() + std::to_string(slot));
  std::uint64_t ticket = 0;
  for (std::size_t i = 0; i < 8; ++i) ticket = ticket << 8U | static_cast<unsigned char>(drawn[i]);
  chain::Stakes stakes = electorate_of(parent.tally).forward;
  const auto is_slashed = [&](const chain::Stake& each) {
    return among(epochs.slashed, each.holder, each.key);
  };
  if (!std::ranges::all_of(stakes, is_slashed)) std::erase_if(stakes, is_slashed);
  std::uint64_t tickets = 0;
  for (const chain::Stake& each : stakes) tickets += each.weight;
  ticket %= std::max<std::uint64_t>(tickets, 1);
  for (const chain::Stake& each : stakes) {
    if (ticket < each.weight) return each.holder;
    ticket -= each.weight;
  }
  return {};
}

void ProofOfStake::seal(chain::Block& block, std::uint64_t slot) const {
  const chain::Ledger::Known& parent = *ledger_.find(block.parent.str());
  const chain::Stakes slashed = epochs_of(parent).slashed;
  const chain::Electorate electorate = electorate_of(parent.tally);
  Seal seal{slot, {}, {}, {}, quorum_behind(parent)};
  for (const auto& [node, proof] : convicted_) {
    if (node == block.producer || among(slashed, node, proof.key) || seal.proofs.size() == most_proofs)
      continue;
    if (!host().at_stake(proof.key) || !valid(proof, electorate)) continue;
    seal.slashed.push_back(node);
    seal.proofs.push_back(proof);
  }
  seal.signature = host().sign(block.producer, signed_vote(proposal_of(block, seal)));
  block.seal = codec::encode(seal);
}

bool ProofOfStake::counts(const chain::Block& block, const chain::Ledger::Known& parent) {
  const auto seal = seal_in(block);
  return seal && keeps_slot(block, seal->slot, parent) && block.producer == proposer(parent, seal->slot) &&
         valid(proposal_of(block, *seal), electorate_of(parent.tally).find(block.producer));
}

void ProofOfStake::tick(Env& env, Out& out) {
  const std::uint64_t now = time(env), slot = slot_at(now);
  if (slot == slot_ || !ready(env)) return;
  slot_ = slot;
  changed(env, out);
  const chain::Ledger::Known& parent = ledger_.top();
  const std::uint64_t checkpoint = parent.block.height / epoch * epoch;
  if (parent.tally.justified < checkpoint && checkpoint < parent.block.height &&
      quorum_behind(parent).empty())
    to_all(chain::Word{codec::encode(Word(AskVotes{checkpoint}))}, out);
  const NodeId self = host().identity();
  if (self && proposer(parent, slot) == self && slot > proposed_ && slot > slot_at(parent.block.time))
    propose(env, next_block(now), slot, out);
}

void ProofOfStake::propose(Env& env, chain::Block block, std::uint64_t slot, Out& out) {
  seal(block, slot);
  publish_durably(env, block, out);
}

// Also of a block that it finds on its disk: a crash may have come before the record.
void ProofOfStake::took(const chain::Block& block, Out& out) {
  const Seal seal = *seal_in(block);
  if (block.producer == host().identity() && seal.slot > proposed_) {
    proposed_ = seal.slot;
    (void)out.persist({PutRecord{proposed_key, codec::encode(proposed_)}});
  }
  const chain::Electorate electorate = electorate_of(ledger_.find(block.parent.str())->tally);
  note(proposal_of(block, seal), electorate, out);
  for (const Vote& vote : seal.votes) note(vote, electorate, out);
  for (const Evidence& proof : seal.proofs) convict(proof, out);
}

// ------------------------------------------------------------------------------------------------ finality

// A link with two thirds of the stake justifies its target, and makes its source final if they follow each
// other.
bool ProofOfStake::tally(chain::Ledger::Known& known, const chain::Ledger::Known& parent) {
  const Seal seal = *seal_in(known.block);
  const chain::Electorate electorate = electorate_of(parent.tally);
  Epochs epochs = epochs_of(parent);
  if (!seal.votes.empty()) {
    const auto link = std::ranges::find(epochs.open, seal.votes.front().target, &Link::target);
    if (link == epochs.open.end() || link->target.height <= epochs.justified.height) return false;
    const auto sound = [&](const Vote& vote) {
      return is_for(vote, *link) && valid(vote, electorate.find(vote.validator));
    };
    if (!is_quorum(seal.votes, electorate) || !std::ranges::all_of(seal.votes, sound)) return false;
    epochs.justified = link->target;
    known.tally.justified = link->target.height;
    if (link->source.height + epoch == link->target.height) known.tally.final = link->source.height;
  }
  if (known.block.report)
    std::erase_if(epochs.slashed,
                  [&](const chain::Stake& each) { return electorate.find(each.holder) == nullptr; });
  if (seal.proofs.size() > most_proofs || seal.slashed.size() != seal.proofs.size()) return false;
  for (std::size_t i = 0; i < seal.proofs.size(); ++i) {
    const Evidence& proof = seal.proofs[i];
    const NodeId node = proof.one.validator;
    if (node != seal.slashed[i] || among(epochs.slashed, node, proof.key) || !valid(proof, electorate))
      return false;
    epochs.slashed.push_back({node, 0, proof.key});
    known.tally.convicted.push_back(proof.key);
  }
  if (known.block.height % epoch == 0) {
    if (epochs.open.size() == 2) epochs.open.erase(epochs.open.begin());
    epochs.open.push_back({epochs.justified, {known.block.height, Bytes::copy(chain::id_of(known.block))}});
  }
  known.tally.own = codec::encode(epochs);
  return true;
}

std::vector<Vote> ProofOfStake::quorum_behind(const chain::Ledger::Known& parent) const {
  const chain::Electorate electorate = electorate_of(parent.tally);
  const Epochs epochs = epochs_of(parent);
  for (auto link = epochs.open.rbegin(); link != epochs.open.rend(); ++link) {
    if (link->target.height <= epochs.justified.height) break;
    std::vector<Vote> votes;
    for (const auto& [node, heard] : votes_) {
      const auto vote = std::ranges::find_if(heard, [&](const Vote& each) { return is_for(each, *link); });
      if (vote != heard.end() && electorate.find(node) != nullptr) votes.push_back(*vote);
    }
    if (is_quorum(votes, electorate)) return votes;
  }
  return {};
}

void ProofOfStake::sign(Vote& vote) const { vote.signature = host().sign(vote.validator, signed_vote(vote)); }

bool ProofOfStake::valid(const Vote& vote, const chain::Stake* by) const {
  return by != nullptr && vote.source.height <= vote.target.height && vote.source.id.size() <= hash_size &&
         vote.target.id.size() == hash_size && host().verify(*by, signed_vote(vote), vote.signature);
}

bool ProofOfStake::valid(const Evidence& evidence, const chain::Electorate& electorate) const {
  const chain::Stake by{evidence.one.validator, 0, evidence.key};
  const chain::Stake* elected = electorate.find(by.holder);
  return by.holder == evidence.other.validator && (elected == nullptr || elected->key == by.key) &&
         contradict(evidence.one, evidence.other) && valid(evidence.one, &by) && valid(evidence.other, &by);
}

void ProofOfStake::changed(Env& env, Out& out) {
  const std::uint64_t height = ledger_.height() / epoch * epoch;
  if (height == 0 || (last_ && last_->target.height >= height) || !ready(env)) return;
  const Link link = epochs_of(ledger_.top()).open.back();
  if (last_ && link.source.height < last_->source.height) return;
  const chain::Electorate electorate = electorate_of(ledger_.top().tally);
  Vote vote{host().identity(), link.source, link.target, {}};
  if (electorate.find(vote.validator) == nullptr) return;
  sign(vote);
  last_ = vote;
  // It is on the disk before anybody sees it: a second one for this height would cost the stake.
  last_durable_ = out.persist({PutRecord{vote_key, codec::encode(vote)}});
  cast(vote, out);
  note(vote, electorate, out);
}

void ProofOfStake::cast(const Vote& vote, Out& out) {
  to_all(chain::Word{codec::encode(Word(vote))}, out, {}, last_durable_);
}

void ProofOfStake::heard(Env& /*env*/, NodeId from, const Bytes& word, Out& out) {
  const auto said = codec::decode<Word>(word);
  if (!said) return;
  if (const auto* asked = std::get_if<AskVotes>(&*said)) {
    if (last_ && last_->target.height >= asked->height)
      out.send(from, chain::Word{codec::encode(Word(*last_))}, last_durable_);
    return;
  }
  const chain::Electorate electorate = electorate_of(ledger_.top().tally);
  if (const auto* vote = std::get_if<Vote>(&*said)) {
    // Those for far heights would push a liar's real ones out of this node's memory.
    if (is_proposal(*vote) || vote->target.height > ledger_.height() + 2 * epoch) return;
    // Many come more than once, and a signature takes long to check.
    const auto known = votes_.find(vote->validator);
    const auto same = [&](const Vote& each) { return is_for(each, {vote->source, vote->target}); };
    if (known != votes_.end() && std::ranges::any_of(known->second, same)) return;
    if (valid(*vote, electorate.find(vote->validator))) note(*vote, electorate, out);
  } else if (const auto& evidence = std::get<Evidence>(*said);
             !convicted_.contains(evidence.one.validator) && valid(evidence, electorate)) {
    convict(evidence, out);
  }
}

// Of a valid vote by one of the electorate. One that contradicts another is kept too: it may be in a quorum.
void ProofOfStake::note(const Vote& vote, const chain::Electorate& electorate, Out& out) {
  Heard& all = is_proposal(vote) ? proposals_ : votes_;
  if (!all.contains(vote.validator))
    std::erase_if(all, [&](const auto& each) { return electorate.find(each.first) == nullptr; });
  std::vector<Vote>& before = all[vote.validator];
  if (std::ranges::any_of(before, [&](const Vote& each) { return is_for(each, {vote.source, vote.target}); }))
    return;
  const auto broken = std::ranges::find_if(before, [&](const Vote& each) { return contradict(each, vote); });
  if (broken != before.end()) convict({*broken, vote, electorate.find(vote.validator)->key}, out);
  before.push_back(*codec::decode<Vote>(codec::encode(vote)));  // without the message that it came in
  if (before.size() > most_remembered)
    before.erase(std::ranges::min_element(before, {}, [](const Vote& each) { return each.target.height; }));
}

void ProofOfStake::convict(const Evidence& evidence, Out& out) {
  if (convicted_.contains(evidence.one.validator) || !host().at_stake(evidence.key)) return;
  std::erase_if(convicted_, [this](const auto& each) { return !host().at_stake(each.second.key); });
  convicted_[evidence.one.validator] = evidence;
  out.emit(chain::Slashed{evidence.one.validator});
  to_all(chain::Word{codec::encode(Word(evidence))}, out);
}

std::unique_ptr<chain::Protocol> make_pos(const chain::Settings& settings, Recovered recovered) {
  return std::make_unique<Erased<ProofOfStake>>(std::in_place, settings, recovered);
}

}  // namespace quorate::pos
