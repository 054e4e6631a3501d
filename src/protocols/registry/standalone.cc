#include "registry/standalone.h"

#include <algorithm>
#include <array>

#include "agreement/ben_or/ben_or.h"
#include "agreement/chandra_toueg/chandra_toueg.h"
#include "agreement/detector/measure.h"
#include "agreement/dolev_strong/dolev_strong.h"
#include "agreement/paxos/paxos.h"
#include "agreement/paxos/witness.h"
#include "chain/dpos/dpos.h"
#include "chain/pos/pos.h"
#include "chain/pow/pow.h"
#include "commit/paxos_commit/paxos_commit.h"
#include "commit/three_phase/three_phase.h"
#include "commit/two_phase/two_phase.h"
#include "gossip/epidemic/epidemic.h"
#include "gossip/swim/swim.h"
#include "registry/auditors.h"
#include "registry/copies.h"
#include "registry/detectors.h"
#include "replog/hotstuff/auditor.h"
#include "replog/hotstuff/hotstuff.h"
#include "replog/hotstuff/liar.h"
#include "replog/pbft/auditor.h"
#include "replog/pbft/liar.h"
#include "replog/pbft/pbft.h"

namespace quorate::registry {
namespace {

constexpr std::size_t more_than_twice(std::size_t f) { return 2 * f + 1; }

std::vector<Standalone::Option> epidemic_options() {
  return {{"fanout", "partners in a cycle"},
          {"view", "so many others a node ever speaks to; 0: all"},
          {"interval_ms", "of a cycle"},
          {"mail", "true: news go to all at once, too"},
          {"direction", "push, pull or push_pull"},
          {"anti_entropy", "every so many-th cycle; 0: never"},
          {"feedback", "of rumours: true counts useless contacts alone, false all"},
          {"counter", "of rumours: true stops at the k-th, false by a coin"},
          {"reset", "of rumours: true begins the count anew at a useful contact"},
          {"k", "of rumours: how soon interest is lost"}};
}

}  // namespace

std::span<const Standalone> standalone() {
  static const std::vector<Standalone> protocols{
      {.name = "basic_paxos",
       .title = "Basic Paxos",
       .paper = "Lamport, Paxos Made Simple (2001)",
       .use_when = "one value must be agreed on once, and nodes crash and come back",
       .nodes_for = more_than_twice,
       .make =
           [](const agreement::Settings& settings, Recovered recovered) {
             return paxos::make_paxos(settings, std::move(recovered), paxos::options_of(settings));
           },
       .options = {{"back_off",
                    "of a proposer that meets a higher ballot: none, randomised or distinguished"}},
       .witness = &paxos::witness()},
      {.name = "chandra_toueg",
       .title = "Chandra and Toueg's rotating coordinator",
       .paper = "Chandra, Toueg, Unreliable Failure Detectors for Reliable Distributed Systems (1996)",
       .use_when = "one value must be agreed on once, and no time-out is known to be long enough",
       .nodes_for = more_than_twice,
       .assumes = {.recovery = false},
       .make = chandra_toueg::make_chandra_toueg,
       .options = {{"detector", "of failures: fixed, adaptive or phi"},
                   {"completeness", "of the detector: strong or weak"}}},
      {.name = "ben_or",
       .title = "Ben-Or's randomised consensus, protocol A",
       .paper = "Ben-Or, Another Advantage of Free Choice (1983)",
       .use_when = "nothing at all is known of time, and a few nodes agree on one bit",
       .nodes_for = more_than_twice,
       .assumes = {.recovery = false},
       .make = ben_or::make_ben_or},
      {.name = "ben_or_byzantine",
       .title = "Ben-Or's randomised consensus, protocol B",
       .paper = "Ben-Or, Another Advantage of Free Choice (1983)",
       .use_when = "a few nodes agree on one bit, and less than a fifth of them may lie",
       .nodes_for = [](std::size_t f) { return 5 * f + 1; },
       .assumes = {.recovery = false, .traitors = true},
       .make = ben_or::make_byzantine_ben_or,
       .make_traitor = ben_or::make_two_faced},
      {.name = "dolev_strong",
       .title = "Dolev and Strong's authenticated broadcast",
       .paper = "Dolev, Strong, Authenticated Algorithms for Byzantine Agreement (1983)",
       .use_when = "all must take the same from one node, any number may lie, and no message is ever late",
       .nodes_for = [](std::size_t f) { return f + 2; },
       .assumes = {.synchronous = true, .recovery = false, .traitors = true},
       .one_speaks = true,
       .signs = true,
       .make = dolev_strong::make_dolev_strong,
       .make_traitor = dolev_strong::make_late_liar,
       .options = {{"rounds", "f: one less than it takes"},
                   {"instance", "that its signatures are for; what was signed for another does not count"}}},
      {.name = "two_phase",
       .title = "Two-phase commit, presumed abort",
       .paper = "Mohan, Lindsay, Obermarck, Transaction Management in the R* System (1986)",
       .use_when =
           "a transaction has parts at several nodes, and a part may wait for a coordinator that is away",
       .nodes_for = [](std::size_t f) { return f + 1; },
       .assumes = {.all_return = true},
       .make = two_phase::make_two_phase},
      {.name = "three_phase",
       .title = "Three-phase commit",
       .paper = "Skeen, Nonblocking Commit Protocols (1981)",
       .use_when = "a transaction must end without its coordinator, and no message is ever late",
       .nodes_for = [](std::size_t f) { return f + 1; },
       .assumes = {.synchronous = true, .all_return = true},
       .make = three_phase::make_three_phase},
      {.name = "paxos_commit",
       .title = "Paxos Commit",
       .paper = "Gray, Lamport, Consensus on Transaction Commit (2006)",
       .use_when = "a transaction must end while a majority lives, whoever coordinated it",
       .nodes_for = more_than_twice,
       .make = paxos_commit::make_paxos_commit,
       .options = {{"votes", "how they reach the leader: plain, bundled or faster"}}},
      {.name = "anti_entropy",
       .title = "Anti-entropy",
       .paper = "Demers et al., Epidemic Algorithms for Replicated Database Maintenance (1987)",
       .use_when =
           "many nodes hold copies that may differ for a while, and must become equal whatever is lost",
       .nodes_for = [](std::size_t f) { return f + 2; },
       .make = epidemic::make_anti_entropy,
       .options = epidemic_options()},
      {.name = "rumour",
       .title = "Rumour mongering, with anti-entropy behind it",
       .paper = "Demers et al., Epidemic Algorithms for Replicated Database Maintenance (1987)",
       .use_when = "news must reach thousands of nodes soon, with few messages for each",
       .nodes_for = [](std::size_t f) { return f + 2; },
       .make = epidemic::make_rumour,
       .options = epidemic_options()},
      {.name = "swim",
       .title = "SWIM, with Lifeguard's suspicions",
       .paper = "Das, Gupta, Motivala, SWIM (2002); Dadgar, Phillips, Currey, Lifeguard (2017)",
       .use_when =
           "many nodes must know which of them are there, at a load that does not grow with their number",
       .nodes_for = [](std::size_t f) { return f + 2; },
       .tells_members = true,
       .make = swim::make_swim,
       .options = {{"lifeguard", "false: SWIM as it was, with suspicions of one length"},
                   {"local_health", "false: a node whose probes fail does not slow down"},
                   {"confirmations", "false: all suspicions have the shortest length"},
                   {"buddy", "false: a suspect learns of the suspicion by gossip alone"},
                   {"helpers", "nodes that are asked to probe a silent one"},
                   {"suspicion", "periods of the shortest suspicion, times log10 of the nodes"},
                   {"longest", "an unconfirmed suspicion lasts so many times the shortest"}}},
      {.name = "pow",
       .title = "Proof of work",
       .paper = "Nakamoto, Bitcoin: A Peer-to-Peer Electronic Cash System (2008)",
       .use_when = "anybody may join, nobody is known, and minutes and energy do not matter",
       .nodes_for = more_than_twice,
       .assumes = {.synchronous = true},
       .make = pow::make_pow,
       .make_traitor = pow::make_secret_miner,
       .options = {{"depth", "blocks on top of a final one"}}},
      {.name = "pos",
       .title = "Proof of stake, with a finality gadget",
       .paper = "Buterin, Griffith, Casper the Friendly Finality Gadget (2017)",
       .use_when = "members have something to lose, and what is final must be so for good",
       .nodes_for = [](std::size_t f) { return 3 * f + 1; },
       .assumes = {.traitors = true},
       .signs = true,
       .make = pos::make_pos,
       .make_traitor = pos::make_equivocator},
      {.name = "dpos",
       .title = "Delegated proof of stake",
       .paper = "Larimer, DPOS Consensus Algorithm: The Missing White Paper (2017)",
       .use_when = "the stake elects a few producers, and blocks come at a steady pace",
       .nodes_for = [](std::size_t f) { return 3 * f + 1; },
       .assumes = {.traitors = true},
       .signs = true,
       .make = dpos::make_dpos,
       .make_traitor = dpos::make_double_producer,
       .options = {{"producers", "how many take turns; 21 if there are so many"}}},
      {.name = "pbft",
       .title = "Practical Byzantine fault tolerance",
       .paper = "Castro, Liskov, Practical Byzantine Fault Tolerance (1999, 2002)",
       .use_when = "a log must be right for all, and some of the nodes that keep it may lie",
       .nodes_for = [](std::size_t f) { return 3 * f + 1; },
       .assumes = {.traitors = true},
       .signs = true,
       .make = pbft::make_pbft,
       .make_traitor = pbft::make_liar,
       .options = {{"interval", "slots between two checkpoints", "4"},
                   {"window", "slots that may be under way behind a stable one", "8"},
                   {"state_interval", "slots between two states that are kept for others", "8"},
                   {"runs", "runs of slots under way at once", "2"},
                   {"values", "slots of a run", "3"}}},
      {.name = "hotstuff",
       .title = "Chained HotStuff",
       .paper = "Yin, Malkhi, Reiter, Gueta, Abraham, HotStuff: BFT Consensus with Linearity and "
                "Responsiveness (2019)",
       .use_when = "a log must be right for all, many nodes keep it, and some of them may lie",
       .nodes_for = [](std::size_t f) { return 3 * f + 1; },
       .assumes = {.traitors = true},
       .signs = true,
       .make = hotstuff::make_hotstuff,
       .make_traitor = hotstuff::make_liar,
       .options = {{"turn", "views that one node leads, one after the other; at least 4", "4"},
                   {"state_interval", "slots between two states that are kept for others", "16"},
                   {"values", "requests of a block", "3"}}},
  };
  return protocols;
}

const Standalone* find_standalone(std::string_view name) {
  const auto at = std::ranges::find(standalone(), name, &Standalone::name);
  return at == standalone().end() ? nullptr : &*at;
}

namespace {

template <class P, class D>
std::unique_ptr<D> copy_as(const D& running) {
  return std::make_unique<Erased<P>>(std::in_place, static_cast<const Erased<P>&>(running).protocol());
}

}  // namespace

std::unique_ptr<agreement::Protocol> copy_of(const Standalone& protocol, const agreement::Protocol& running) {
  if (protocol.name == "basic_paxos") return copy_as<paxos::Paxos>(running);
  if (protocol.name == "chandra_toueg") return copy_as<chandra_toueg::ChandraToueg>(running);
  if (protocol.name == "ben_or") return copy_as<ben_or::BenOr>(running);
  return nullptr;
}

std::unique_ptr<atomic_commit::Protocol> copy_of(const Standalone& protocol,
                                                 const atomic_commit::Protocol& running) {
  return protocol.name == "two_phase" ? copy_as<two_phase::TwoPhase>(running) : nullptr;
}

std::unique_ptr<byzantine_log::Auditor> auditor_of(const Standalone& protocol,
                                                   const byzantine_log::Settings& settings,
                                                   std::size_t traitors) {
  if (protocol.name == "pbft") return pbft::make_auditor(settings, traitors);
  return protocol.name == "hotstuff" ? hotstuff::make_auditor(settings, traitors) : nullptr;
}

std::string compare_detectors(std::uint64_t seed) { return detector::table(seed); }

std::string_view family_of(const Standalone& protocol) {
  static constexpr std::array<std::string_view, std::variant_size_v<Standalone::Factory>> names{
      "agreement", "atomic commit", "dissemination", "chain", "byzantine log"};
  return names[protocol.make.index()];
}

}  // namespace quorate::registry
