// For tests: one replica by itself, of four, which is handed messages and shows what it does.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "replog/byzantine/test_replica.h"
#include "replog/pbft/pbft.h"

namespace quorate::pbft {

namespace rl = byzantine_log;
using byzantine::n1;
using byzantine::n2;
using byzantine::n3;
using byzantine::n4;
using byzantine::TestKeys;
inline constexpr Options tight{
    .interval = 4, .window = 8, .states = {.interval = 4}, .most_runs = 2, .most_values = 4};

inline Notary notary_of(NodeId node, const char* domain = "test", Index begins = {}) {
  return byzantine::test_notary<Notary>(node, {Bytes::literal(domain), begins, tight.window});
}

// A command of a client, as it stands in the log.
inline Bytes command(NodeId client, std::uint64_t number, const std::string& text, Epoch view = Epoch(1)) {
  return codec::encode(Value{view, byzantine::request_of(notary_of(client), {client, 1, number}, text)});
}

inline Run run_of(Epoch view, Index first, const std::vector<Bytes>& values) {
  Run run{view, first, {}};
  for (const Bytes& value : values) run.values.push_back(digest_of(value));
  return run;
}
inline PrePrepare proposal(NodeId primary, Epoch view, Index first, const std::vector<Bytes>& values) {
  return {view, first, values, notary_of(primary).vote(digest_of(run_of(view, first, values)))};
}
inline Prepare vote(NodeId node, const Run& run) {
  return {run.view, run.first, digest_of(run), notary_of(node).vote(digest_of(run))};
}
inline Certificate certificate(const Run& run, const std::vector<NodeId>& voters = {n1, n2, n3}) {
  Certificate made{run, {}};
  for (const NodeId node : voters) made.votes.push_back({node, notary_of(node).vote(digest_of(run))});
  return made;
}
inline ViewChange change(NodeId node, Epoch view, std::vector<Certificate> prepared = {}, Proof stable = {}) {
  ViewChange made{view, node, std::move(stable), std::move(prepared), {}};
  notary_of(node).sign(made);
  return made;
}
inline NewView new_view(NodeId primary, Epoch view, std::vector<ViewChange> changes) {
  NewView made{view, std::move(changes), {}};
  notary_of(primary).sign(made);
  return made;
}

class TestReplica : public byzantine::TestReplica<Pbft> {
 public:
  explicit TestReplica(NodeId self, Recovered found = {}, Options options = tight)
      : byzantine::TestReplica<Pbft>(self, std::move(found), options) {}

  // As it is proposed, prepared and committed by n1 to n3, in the first view.
  void commit(Index first, const std::vector<Bytes>& values) {
    const Run run = run_of(Epoch(1), first, values);
    receive(n1, proposal(n1, Epoch(1), first, values));
    for (const NodeId node : {n1, n2, n3}) receive(node, vote(node, run));
    sync();
    for (const NodeId node : {n1, n2, n3}) receive(node, Commit{run.view, run.first, digest_of(run)});
    sync();
  }
};

}  // namespace quorate::pbft
