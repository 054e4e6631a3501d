#include "replog/hotstuff/liar.h"

#include "core/codec.h"
#include "replog/hotstuff/hotstuff.h"

namespace quorate::hotstuff {

Liar::Liar(const byzantine_log::Settings& settings, Recovered recovered)
    : byzantine::Liar(settings, make_hotstuff, std::move(recovered)),
      turn_(options_of(settings).turn),
      notary_(notary(settings.self)),
      certificates_{notary_.beginning()} {}

Notary Liar::notary(NodeId of) const {
  return {of, replicas(), settings().keys, {settings().domain, begins(), Epoch(1), turn_}};
}

Certificate Liar::false_certificate(Rng& rng, Epoch view, const Digest& block) const {
  return {view, block, forge(rng, [&](NodeId liar) { return notary(liar).vote(view, block); })};
}

Passage Liar::false_passage(Rng& rng, Epoch view) const {
  return {view, forge(rng, [&](NodeId liar) { return notary(liar).want(view); })};
}

// It votes for whatever is proposed, also for a second block of a view.
std::vector<Bytes> Liar::agree(const Bytes& heard) {
  const auto message = codec::decode<Message>(heard);
  if (!message) return {};
  if (const auto* asked = std::get_if<AskState>(&*message)) bring_state(*asked);
  const auto* proposal = std::get_if<Proposal>(&*message);
  if (proposal == nullptr) return {};
  const Block block = codec::decode<Block>(proposal->block).value_or(Block{});
  constexpr std::size_t remembered = 3;  // the chain from the last executed block
  if (block.justify != certificates_.back()) certificates_.push_back(block.justify);
  if (certificates_.size() > remembered) certificates_.pop_front();
  const Digest digest = digest_of(proposal->block);
  return {codec::encode(Message(Vote{block.view, digest, notary_.vote(block.view, digest)}))};
}

Bytes Liar::bend(Rng& rng, const Bytes& message) const {
  return bend_as<Message>(message, [&](const auto& m) -> decltype(lie(rng, m)) { return lie(rng, m); });
}

Message Liar::lie(Rng& rng, Proposal m) const {
  Block block = codec::decode<Block>(m.block).value_or(Block{});
  switch (rng.below(7)) {
    case 0: block.requests.clear(); break;
    case 1: block.requests.push_back(invention()); break;
    case 2:
      if (!block.requests.empty()) block.requests.push_back(block.requests.front());
      break;
    case 3: block.justify = false_certificate(rng, block.view.prev(), digest_of(m.block)); break;
    case 4:  // its next turn, at once
      block.view = notary_.turn_of(block.view) + turn_ * replicas().size();
      m.passage = false_passage(rng, block.view);
      break;
    default: block.justify = certificates_[rng.below(certificates_.size())];  // a fork
  }
  m.block = codec::encode(block);
  return m;
}

// A vote for another block, or a vote with the signature of another block.
Message Liar::lie(Rng& rng, Vote m) const {
  const Digest other = digest_of(Bytes::copy(m.block));
  if (rng.chance(0.5)) m.block = other;
  m.signature = notary_.vote(m.view, other);
  return m;
}

Message Liar::lie(Rng& rng, NewView m) const {
  switch (rng.below(3)) {
    case 0: m.highest = notary_.beginning(); break;
    case 1: m.highest.view = m.view.prev(); break;  // old votes, replayed as those of the latest view
    default: m.view = m.view + turn_;
  }
  m.signature = notary_.want(m.view);
  return m;
}

// A status is due all the time, so it makes way for the lies that nobody asks for.
Message Liar::lie(Rng& rng, Status m) const {
  if (notary_.leader(m.view) == settings().self && rng.chance(0.5))  // a fork below the lock
    return Proposal{codec::encode(Block{m.view, certificates_.front(), {}}), {}};
  switch (rng.below(6)) {
    case 0: return false_state(rng, m.executed + 16);
    case 1: return Proposal{codec::encode(Block{m.view, m.wanted, {}}), {}};
    case 2: return invention();
    case 3: m.wanted.view = m.view.next(); break;
    case 4: m.wanted = false_certificate(rng, m.view.next(), digest_of(Bytes::copy(m.wanted.block))); break;
    default: m.executed = m.executed + rng.below(1000);
  }
  return m;
}

// Another block under a true certificate, or one more block under a false one.
Message Liar::lie(Rng& rng, News m) const {
  if (!m.blocks.empty() && rng.chance(0.5)) {
    Block block = codec::decode<Block>(m.blocks.back()).value_or(Block{});
    block.requests = {invention()};
    m.blocks.back() = codec::encode(block);
    return m;
  }
  const Epoch view = m.certificate.view.next();
  m.blocks.push_back(codec::encode(Block{view, m.certificate, {invention()}}));
  m.certificate = false_certificate(rng, view, digest_of(m.blocks.back()));
  m.passage = false_passage(rng, notary_.turn_after(view));
  return m;
}

std::unique_ptr<byzantine_log::Protocol> make_liar(const byzantine_log::Settings& settings,
                                                   Recovered recovered) {
  return std::make_unique<Liar>(settings, std::move(recovered));
}

}  // namespace quorate::hotstuff
