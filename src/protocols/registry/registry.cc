#include "registry/registry.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "agreement/paxos/paxos.h"
#include "agreement/paxos/witness.h"
#include "registry/options.h"
#include "replog/hotstuff/hotstuff.h"
#include "replog/hotstuff/witness.h"
#include "replog/multi_paxos/multi_paxos.h"
#include "replog/multi_paxos/witness.h"
#include "replog/pbft/pbft.h"
#include "replog/pbft/witness.h"
#include "replog/raft/raft.h"
#include "replog/raft/witness.h"
#include "replog/slots/slot_log.h"
#include "replog/slots/witness.h"
#include "replog/zab/witness.h"
#include "replog/zab/zab.h"

namespace quorate::registry {
namespace {

using replicated_log::Settings;

constexpr std::size_t voters_for(std::size_t f) { return 2 * f + 1; }
constexpr std::size_t replicas_for(std::size_t f) { return 3 * f + 1; }

std::vector<Write> state_alone(const SnapshotMeta& state) { return {SnapshotTaken{state}}; }

std::unique_ptr<agreement::Protocol> paxos_in_slot(const agreement::Settings& settings, Recovered records) {
  return paxos::make_paxos(settings, std::move(records));
}

std::unique_ptr<replicated_log::Protocol> slots_over_paxos(const Settings& settings, Recovered recovered) {
  return slots::make_slot_log(settings, std::move(recovered), paxos_in_slot);
}

}  // namespace

std::span<const Descriptor> detail::registered() {
  static const auto paxos_log = slots::witness_over(paxos::witness(), paxos_in_slot);
  static const std::vector<Descriptor> protocols{
      {.name = "raft",
       .title = "Raft",
       .paper = "Ongaro, Consensus: Bridging Theory and Practice (2014)",
       .family = Family::replicated_log,
       .faults = FaultModel::crash,
       .nodes_for = voters_for,
       .make = raft::make_raft,
       .begin_with = raft::begin_with,
       .rejoin = raft::rejoin,
       .can = {.lease_reads = true, .membership = true, .transfer = true, .excuses = true},
       .witness = &raft::witness(),
       .wrote = raft::wrote},
      {.name = "paxos",
       .title = "Basic Paxos, slot by slot",
       .paper = "Lamport, Paxos Made Simple (2001)",
       .family = Family::agreement,
       .faults = FaultModel::crash,
       .nodes_for = voters_for,
       .make = slots_over_paxos,
       .begin_with = slots::begin_with,
       .can = {.membership = true, .transfer = true, .excuses = true},
       .witness = paxos_log.get(),
       .wrote = slots::wrote},
      {.name = "multi_paxos",
       .title = "Multi-Paxos",
       .paper =
           "Lamport, Paxos Made Simple (2001); van Renesse, Altinbuken, Paxos Made Moderately Complex (2015)",
       .family = Family::replicated_log,
       .faults = FaultModel::crash,
       .nodes_for = voters_for,
       .make = multi_paxos::make_multi_paxos,
       .begin_with = multi_paxos::begin_with,
       .rejoin = multi_paxos::rejoin,
       .can = {.lease_reads = true, .membership = true, .transfer = true, .excuses = true},
       .witness = &multi_paxos::witness(),
       .options = multi_paxos::options()},
      {.name = "zab",
       .title = "ZAB, as in ZooKeeper",
       .paper = "Junqueira, Reed, Serafini, Zab (2011)",
       .family = Family::replicated_log,
       .faults = FaultModel::crash,
       .nodes_for = voters_for,
       .make = zab::make_zab,
       .begin_with = zab::begin_with,
       .rejoin = zab::rejoin,
       .can = {.lease_reads = true, .membership = true, .transfer = true, .excuses = true},
       .witness = &zab::witness()},
      {.name = "pbft",
       .title = "Practical Byzantine fault tolerance",
       .paper = "Castro, Liskov, Practical Byzantine Fault Tolerance (1999, 2002)",
       .faults = FaultModel::byzantine,
       .nodes_for = replicas_for,
       .begin_with = state_alone,
       .can = {.membership = true},
       .witness = &pbft::witness(),
       .make_byzantine = pbft::make_pbft},
      {.name = "hotstuff",
       .title = "Chained HotStuff",
       .paper = "Yin, Malkhi, Reiter, Gueta, Abraham, HotStuff (2019)",
       .faults = FaultModel::byzantine,
       .nodes_for = replicas_for,
       .begin_with = state_alone,
       .can = {.membership = true},
       .witness = &hotstuff::witness(),
       .make_byzantine = hotstuff::make_hotstuff},
  };
  return protocols;
}

std::span<const Descriptor> all() {
  static const std::vector<Descriptor> crashing = [] {
    std::vector<Descriptor> found;
    std::ranges::copy_if(detail::registered(), std::back_inserter(found),
                         [](const Descriptor& each) { return each.faults == FaultModel::crash; });
    return found;
  }();
  return crashing;
}

std::expected<const Descriptor*, std::string> find(std::string_view name) {
  const auto it = std::ranges::find(served(), name, &Descriptor::name);
  if (it != served().end()) return &*it;
  std::string known;
  for (const auto& protocol : served()) {
    if (!known.empty()) known += ", ";
    known += protocol.name;
  }
  return std::unexpected("unknown protocol \"" + std::string(name) + "\"; there are: " + known);
}

std::expected<Descriptor, std::string> with_options(Descriptor protocol,
                                                    const std::map<std::string, std::uint64_t>& options) {
  for (const auto& [name, value] : options) {
    const auto option = std::ranges::find(protocol.options, name, &ProtocolOption::name);
    if (option == protocol.options.end()) {
      std::string known;
      for (const auto& each : protocol.options) known += " " + std::string(each.name);
      return std::unexpected("the protocol " + std::string(protocol.name) + " has no option \"" + name +
                             (known.empty() ? "\", nor any other" : "\"; it has:" + known));
    }
    option->set(protocol, value);
  }
  return protocol;
}

const char* to_string(Family family) {
  switch (family) {
    case Family::replicated_log: return "replicated log";
    case Family::agreement: return "agreement";
  }
  return "?";
}

const char* to_string(FaultModel faults) {
  switch (faults) {
    case FaultModel::crash: return "crash";
    case FaultModel::byzantine: return "byzantine";
  }
  return "?";
}

}  // namespace quorate::registry
