// What the replicas of HotStuff send each other. The sender's id travels with the link, which proves it; what
// must convince others, too, is signed. Blocks travel encoded, and are named by their digests.
#pragma once

#include <variant>
#include <vector>

#include <boost/describe.hpp>

#include "core/entry.h"
#include "core/ids.h"
#include "replog/byzantine/messages.h"

namespace quorate::hotstuff {

using byzantine::AskState;
using byzantine::Digest;
using byzantine::Foundation;
using byzantine::Founded;
using byzantine::Request;
using byzantine::RequestId;
using byzantine::Signature;
using byzantine::Testimony;

struct Certificate {  // votes of a quorum for a block. The log's beginning needs none, and has no digest
  Epoch view;
  Digest block;
  std::vector<Signature> votes;
  friend bool operator==(const Certificate&, const Certificate&) = default;
};
BOOST_DESCRIBE_STRUCT(Certificate, (), (view, block, votes))

struct Block {
  static constexpr std::size_t most_requests = 1024;
  Epoch view;
  Certificate justify;  // of its parent
  std::vector<Request> requests;
};
BOOST_DESCRIBE_STRUCT(Block, (), (view, justify, requests))

struct Passage {  // into a view: a quorum wants to be there
  Epoch view;
  std::vector<Signature> signatures;
};
BOOST_DESCRIBE_STRUCT(Passage, (), (view, signatures))

struct Proposal {  // by the leader of the block's view, to all
  static constexpr const char* name = "Proposal";
  Bytes block;
  Passage passage;  // where the certificate in the block is not of the view before
};
struct Vote {  // to the leader of the next view
  static constexpr const char* name = "Vote";
  Epoch view;
  Digest block;
  Bytes signature;
};
struct NewView {  // its sender waits no longer for the views before: to the leader of this one
  static constexpr const char* name = "NewView";
  Epoch view;
  Certificate highest;
  Bytes signature;  // for a Passage
};

struct Doubt {  // its sender has waited long in this turn. Has the receiver, too? It binds nobody
  static constexpr const char* name = "Doubt";
  Epoch turn;
  bool lacks = false;   // blocks: the delay may be its own
  bool answer = false;  // to another's: it needs none
};

struct Status {  // where the sender is
  static constexpr const char* name = "Status";
  Epoch view;
  Index executed;
  Index founded;       // its latest proven state
  Certificate wanted;  // of the block that it lacks, or else the highest that it knows
  bool lacks = false;
  bool answer = false;  // to another's: it needs none
  Epoch received = {};  // it was just told the blocks up to this view
};
struct News {  // blocks, each the parent of the next, and a certificate of the last; of a later one without
               // any
  static constexpr const char* name = "News";
  std::vector<Bytes> blocks;
  Certificate certificate;
  Passage passage;
  bool more = false;  // further blocks did not fit
};

using Message =
    std::variant<Request, Proposal, Vote, NewView, Status, News, Testimony, Founded, AskState, Doubt>;

BOOST_DESCRIBE_STRUCT(Proposal, (), (block, passage))
BOOST_DESCRIBE_STRUCT(Vote, (), (view, block, signature))
BOOST_DESCRIBE_STRUCT(NewView, (), (view, highest, signature))
BOOST_DESCRIBE_STRUCT(Doubt, (), (turn, lacks, answer))
BOOST_DESCRIBE_STRUCT(Status, (), (view, executed, founded, wanted, lacks, answer, received))
BOOST_DESCRIBE_STRUCT(News, (), (blocks, certificate, passage, more))

}  // namespace quorate::hotstuff
