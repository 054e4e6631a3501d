// Every signed structure of PBFT and HotStuff. Each is signed properly and then changed without a key. A
// notary must accept the original and refuse the change, also when it has the original's signatures in its
// cache.
#include "fuzz.h"
#include "replog/byzantine/screen.h"
#include "replog/testing/fuzz/signed.h"

namespace quorate::fuzz::proofs {
namespace {

using byzantine::Digest;
constexpr NodeId signer{2};  // the primary of view 2

// Just enough signers, so that a proof can spare none.
template <class Sign>
std::vector<byzantine::Signature> signatures(std::uint64_t count, const Sign& sign) {
  std::vector<byzantine::Signature> all;
  for (std::uint64_t id = 1; id <= count; ++id) all.push_back({NodeId(id), sign(NodeId(id))});
  return all;
}

template <class T, class Accepts>
void challenge(Choices& choices, const T& genuine, const Accepts& accepts) {
  require(accepts(genuine), "a genuine structure is refused");
  T changed = genuine;
  tamper(choices, changed);
  require(codec::encode(changed) == codec::encode(genuine) || !accepts(changed), "a forgery is accepted");
}

void common_structures(Choices& choices) {
  const pbft::Notary judge = pbft_notary(NodeId(4));
  auto request = generate<byzantine::Request>(choices);
  request.id.client = signer;
  pbft_notary(signer).sign(request);
  challenge(choices, request, [&](const auto& each) { return judge.genuine(each); });
  byzantine::Founded founded{generate<byzantine::Foundation>(choices), {}, false};
  founded.foundation.index = Index(8);
  const Digest state = byzantine::digest_of(founded.foundation);
  founded.signatures = signatures(2, [&](NodeId node) { return pbft_notary(node).sign_state(state); });
  // `needed` and a testimony's index are hints, and are not signed.
  challenge(choices, founded, [&](const auto& each) { return judge.proves(each) && !each.needed; });
  challenge(choices, byzantine::Testimony{{}, state, pbft_notary(signer).sign_state(state)},
            [&](const auto& each) { return judge.genuine(signer, each) && each.index.none(); });
}

void pbft_structures(Choices& choices) {
  const pbft::Notary judge = pbft_notary(NodeId(4));
  const auto proves = [&](const auto& each) { return judge.proves(each); };
  const auto valid = [&](const auto& each) { return judge.valid(each); };
  pbft::PrePrepare proposed{Epoch(1), Index(3), {generate<Bytes>(choices)}, {}};
  const Digest run = digest_of(run_of(proposed));
  proposed.vote = pbft_notary(signer).vote(run);
  challenge(choices, proposed,
            [&](const auto& each) { return judge.voted(signer, digest_of(run_of(each)), each.vote); });
  const pbft::Certificate prepared{run_of(proposed),
                                   signatures(3, [&](NodeId node) { return pbft_notary(node).vote(run); })};
  challenge(choices, prepared, proves);
  const auto mark = [&](NodeId node) { return pbft_notary(node).sign_checkpoint(Index(2), run); };
  challenge(choices, pbft::Checkpoint{Index(2), run, mark(signer)},
            [&](const auto& each) { return judge.genuine(signer, each); });
  const pbft::Proof stable{Index(2), run, signatures(3, mark)};
  challenge(choices, stable, proves);
  pbft::NewView view{Epoch(2), {}, {}};
  for (const NodeId node : {NodeId(1), NodeId(3), NodeId(4)}) {
    view.changes.push_back({view.view, node, stable, {prepared}, {}});
    pbft_notary(node).sign(view.changes.back());
  }
  pbft_notary(signer).sign(view);
  challenge(choices, view.changes.front(), valid);
  challenge(choices, view, valid);
  challenge(choices, view.changes, [&](const auto& changes) {  // the primary signs its own forgery
    pbft::NewView forged{view.view, changes, {}};
    pbft_notary(signer).sign(forged);
    return judge.valid(forged);
  });
}

void hotstuff_structures(Choices& choices) {
  const hotstuff::Notary judge = hotstuff_notary(NodeId(4));
  const auto proves = [&](const auto& each) { return judge.proves(each); };
  const Epoch view(1 + choices.below(9));
  const Digest block = byzantine::digest_of(generate<Bytes>(choices));
  const auto vote = [&](NodeId node) { return hotstuff_notary(node).vote(view, block); };
  const auto wish = [&](NodeId node) { return hotstuff_notary(node).want(view); };
  const hotstuff::Certificate certificate{view, block, signatures(3, vote)};
  challenge(choices, hotstuff::Vote{view, block, vote(signer)},
            [&](const auto& each) { return judge.voted(signer, each); });
  challenge(choices, certificate, proves);
  challenge(choices, judge.beginning(), proves);
  challenge(choices, hotstuff::Passage{view, signatures(3, wish)}, proves);
  challenge(choices, hotstuff::NewView{view, certificate, wish(signer)},
            [&](const auto& each) { return judge.wants(signer, each) && judge.proves(each.highest); });
}

// The screen looks only at long messages, so the input is followed by zeros.
void screened(Choices& choices) {
  const Bytes message = Bytes::copy(std::string(choices.rest()) + std::string(5000, '\0'));
  (void)byzantine::decode_screened<pbft::Message>(message);
  (void)byzantine::decode_screened<hotstuff::Message>(message);
}

}  // namespace
}  // namespace quorate::fuzz::proofs

QUORATE_FUZZ(proofs) {
  namespace proofs = quorate::fuzz::proofs;
  quorate::Choices choices(input);
  switch (choices.below(4)) {
    case 0: return proofs::common_structures(choices);
    case 1: return proofs::pbft_structures(choices);
    case 2: return proofs::hotstuff_structures(choices);
    default: return proofs::screened(choices);
  }
}
