// What the replicas of PBFT send each other. The sender's id travels with the link, which proves it; what
// must convince others, too, is signed.
//
// A value is what one slot of the log gets. It travels encoded, and is named by its digest.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <variant>
#include <vector>

#include <boost/describe.hpp>

#include "core/entry.h"
#include "core/ids.h"
#include "replog/byzantine/messages.h"

namespace quorate::pbft {

using byzantine::AskState;
using byzantine::Client;
using byzantine::Clients;
using byzantine::Digest;
using byzantine::Foundation;
using byzantine::Founded;
using byzantine::Request;
using byzantine::RequestId;
using byzantine::Signature;
using byzantine::Testimony;

struct Value {
  Epoch view;       // in which it was first proposed; it stays with it
  Request request;  // of no client: a gap that was filled
};
BOOST_DESCRIBE_STRUCT(Value, (), (view, request))

// The values of neighbouring slots, which are agreed on together.
struct Run {
  Epoch view;
  Index first;
  std::vector<Digest> values;
  [[nodiscard]] Index last() const { return first + values.size() - 1; }
};
BOOST_DESCRIBE_STRUCT(Run, (), (view, first, values))

struct PrePrepare {
  static constexpr const char* name = "PrePrepare";
  Epoch view;
  Index first;
  std::vector<Bytes> values;
  Bytes vote;  // the primary's, as in Prepare
};
struct Prepare {  // a vote for a run: its sender takes no other for these slots in this view
  static constexpr const char* name = "Prepare";
  Epoch view;
  Index first;
  Digest run;
  Bytes vote;
};
struct Commit {  // its sender can prove that this run is prepared
  static constexpr const char* name = "Commit";
  Epoch view;
  Index first;
  Digest run;
};
struct Certificate {  // that a run is prepared: votes of a quorum
  Run run;
  std::vector<Signature> votes;
};
BOOST_DESCRIBE_STRUCT(Certificate, (), (run, votes))

struct Checkpoint {  // its sender has, durably, all that was executed up to `index`
  static constexpr const char* name = "Checkpoint";
  Index index;
  Digest history;
  Bytes signature;
};
struct Proof {  // that a checkpoint is stable: a quorum says the same. The log's beginning needs none
  Index index;
  Digest history;
  std::vector<Signature> signatures;
};
BOOST_DESCRIBE_STRUCT(Proof, (), (index, history, signatures))
struct Stable {
  static constexpr const char* name = "Stable";
  Proof proof;
};
BOOST_DESCRIBE_STRUCT(Stable, (), (proof))

struct ViewChange {
  static constexpr const char* name = "ViewChange";
  Epoch view;  // that is to begin
  NodeId node;
  Proof stable;                       // C
  std::vector<Certificate> prepared;  // P: behind it, of each slot the latest
  Bytes signature;
};
struct NewView {
  static constexpr const char* name = "NewView";
  Epoch view;
  std::vector<ViewChange> changes;  // V. What follows from them each recomputes: what_follows()
  Bytes signature;                  // the new primary's
};

struct Status {  // where the sender is
  static constexpr const char* name = "Status";
  Epoch view;
  bool changing = false;
  Index executed;
  Index stable;
  Index founded;          // its latest proven state
  bool stuck = false;     // something is under way, and nothing moves: what does it lack?
  bool suspects = false;  // its timer has run out. It stays in the view until f others say so, too
};
struct Executed {  // what the sender executed from `first` on
  static constexpr const char* name = "Executed";
  Index first;
  std::vector<Digest> values;
};
struct AskValues {
  static constexpr const char* name = "AskValues";
  std::vector<Digest> values;
};
struct Values {
  static constexpr const char* name = "Values";
  std::vector<Bytes> values;
};

using Message = std::variant<Request, PrePrepare, Prepare, Commit, Checkpoint, ViewChange, NewView, Status,
                             Executed, AskValues, Values, Testimony, Founded, AskState, Stable>;

BOOST_DESCRIBE_STRUCT(PrePrepare, (), (view, first, values, vote))
BOOST_DESCRIBE_STRUCT(Prepare, (), (view, first, run, vote))
BOOST_DESCRIBE_STRUCT(Commit, (), (view, first, run))
BOOST_DESCRIBE_STRUCT(Checkpoint, (), (index, history, signature))
BOOST_DESCRIBE_STRUCT(ViewChange, (), (view, node, stable, prepared, signature))
BOOST_DESCRIBE_STRUCT(NewView, (), (view, changes, signature))
BOOST_DESCRIBE_STRUCT(Status, (), (view, changing, executed, stable, founded, stuck, suspects))
BOOST_DESCRIBE_STRUCT(Executed, (), (first, values))
BOOST_DESCRIBE_STRUCT(AskValues, (), (values))
BOOST_DESCRIBE_STRUCT(Values, (), (values))

}  // namespace quorate::pbft
