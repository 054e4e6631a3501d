// A block, and what a chain amounts to behind one.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <boost/describe.hpp>

#include "core/chain.h"

namespace quorate::chain {

struct Stake {
  NodeId holder;
  std::uint64_t weight = 0;
  Bytes key = {};  // by which a host checks its signatures
  friend bool operator==(const Stake&, const Stake&) = default;
};
using Stakes = std::vector<Stake>;  // by holder

// Blocks are executed when they are final. So a later block tells what came of that: the state behind the
// last block before it that has a report, or behind the genesis. That block must be final by then.
struct Report {
  Bytes state;  // its hash
  Stakes stakes;
  friend bool operator==(const Report&, const Report&) = default;
};

struct Block {
  Bytes parent;  // its id
  std::uint64_t height = 0;
  NodeId producer;
  std::uint64_t time = 0;                 // in ms, as the network has it
  std::vector<Transaction> transactions;  // of the lab's coins
  Bytes seal;                             // what makes it count: the protocol's
  Bytes beneficiary = {};                 // of its fees
  Bytes root = {};                        // of its body
  std::optional<Report> report = {};
  std::vector<Bytes> body = {};  // a host's transactions. All the rest is the header
};

// The stakes of the last two reports. Every quorum needs both, so any two forks share a set until one of them
// has made a change final (Buterin, Griffith, §4.1).
struct Electorate {
  Stakes rear;
  Stakes forward;

  [[nodiscard]] const Stake* find(NodeId holder) const;  // in either
};

// It follows from the headers alone, and is all that the next one is judged by.
struct Tally {
  std::uint64_t final = 0;      // the height up to which this chain proves itself final
  std::uint64_t justified = 0;  // and that of the step before finality: the higher, the better the chain
  std::uint64_t reported = 0;   // the height of the last block with a report
  Bytes electorate = {};        // encoded, so that blocks share it
  Bytes own = {};               // the protocol's
  // For the host, of the last block alone.
  std::vector<NodeId> missed = {};    // their turns, in front of it
  std::vector<Bytes> convicted = {};  // the keys of those whom it proves to have equivocated
};

BOOST_DESCRIBE_STRUCT(Stake, (), (holder, weight, key))
BOOST_DESCRIBE_STRUCT(Report, (), (state, stakes))
BOOST_DESCRIBE_STRUCT(Block, (),
                      (parent, height, producer, time, transactions, seal, beneficiary, root, report, body))
BOOST_DESCRIBE_STRUCT(Electorate, (), (rear, forward))
BOOST_DESCRIBE_STRUCT(Tally, (), (final, justified, reported, electorate, own, missed, convicted))

[[nodiscard]] Block header_of(const Block& block);
[[nodiscard]] std::string id_of(const Block& block);          // the hash of its header
[[nodiscard]] Bytes root_of(const std::vector<Bytes>& body);  // as in RFC 6962; empty for no body
[[nodiscard]] std::size_t size_of(const Block& block);        // about, in bytes
[[nodiscard]] Electorate electorate_of(const Tally& tally);
[[nodiscard]] Tally first_tally(const Stakes& stakes);  // of a genesis

// So many blocks are one message: whoever gets them checks their signatures in one go.
class Helping {
 public:
  static constexpr std::size_t most_blocks = 200;

  [[nodiscard]] bool full() const;
  void add(Block block);

  std::vector<Block> blocks;

 private:
  std::size_t seals_ = 0;  // bytes
  std::size_t bytes_ = 0;
};

}  // namespace quorate::chain
