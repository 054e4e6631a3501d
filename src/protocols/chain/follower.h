// A node that follows a chain: it passes blocks and transactions on, asks for those it lacks, and changes to
// a better chain when there is one. What makes a block count, who may produce one, and what is final, is a
// protocol's: one class below this. What blocks hold is a host's (host.h).
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <variant>
#include <vector>

#include <boost/describe.hpp>

#include "chain/host.h"
#include "chain/ledger.h"
#include "core/chain.h"

namespace quorate::chain {

struct Hello {  // now and then: the end of the sender's chain
  static constexpr const char* name = "Hello";
  Bytes head;
  std::uint64_t height = 0;
  std::uint64_t weight = 0;
  Bytes genesis = {};  // how its id ends
};
struct NewBlock {
  static constexpr const char* name = "NewBlock";
  Block block;
};
struct WantBlock {
  static constexpr const char* name = "WantBlock";
  Bytes id;
};
struct NewTransaction {
  static constexpr const char* name = "NewTransaction";
  Transaction transaction;
};
struct WantChain {  // what follows the newest of these on the receiver's chain
  static constexpr const char* name = "WantChain";
  std::vector<Bytes> known;                 // newest first, farther and farther apart
  std::vector<std::uint64_t> heights = {};  // theirs
};
struct Blocks {  // the oldest first; empty ones are not sent
  static constexpr const char* name = "Blocks";
  std::vector<Block> blocks;  // those that the sender has pruned lack their bodies
  bool more = false;
};
struct Word {  // the protocol's own
  static constexpr const char* name = "Word";
  Bytes content;
};
BOOST_DESCRIBE_STRUCT(Hello, (), (head, height, weight, genesis))
BOOST_DESCRIBE_STRUCT(NewBlock, (), (block))
BOOST_DESCRIBE_STRUCT(WantBlock, (), (id))
BOOST_DESCRIBE_STRUCT(NewTransaction, (), (transaction))
BOOST_DESCRIBE_STRUCT(WantChain, (), (known, heights))
BOOST_DESCRIBE_STRUCT(Blocks, (), (blocks, more))
BOOST_DESCRIBE_STRUCT(Word, (), (content))

inline constexpr std::string_view block_prefix = "block/";  // of the records that hold blocks

[[nodiscard]] std::uint64_t option_of(const Settings& settings, const char* name, std::uint64_t fallback);

class Follower {
 public:
  using Message = std::variant<Hello, NewBlock, WantBlock, NewTransaction, Word, WantChain, Blocks>;
  using Request = chain::Request;
  using Event = chain::Event;
  using Out = Outbox<Message, Event>;

  // Without a host it is in the lab. A host must outlive it.
  Follower(Settings settings, const Recovered& recovered, Host* host = nullptr);
  virtual ~Follower() = default;

  void start(Env& env, Out& out);
  void step(Env& env, const Input<Message, Request>& input, Out& out);
  [[nodiscard]] std::optional<std::string> check_invariants() const;
  [[nodiscard]] std::string describe() const;

  // For its host.
  void resume(Env& env, Out& out);  // the host has executed or settled a block, or has done a job
  [[nodiscard]] const Ledger& tree() const { return ledger_; }
  [[nodiscard]] std::uint64_t finalised() const { return final_; }  // height
  // Another node has shown final blocks without their bodies.
  [[nodiscard]] bool outrun() const {
    return ledger_.height() < proven_ || ledger_.top().weight < proven_work_;
  }
  [[nodiscard]] std::uint64_t proven_work() const { return proven_work_; }  // of that chain, if by chance
  [[nodiscard]] bool awaits_proof(Instant now) const;                       // of a claim to more work
  [[nodiscard]] bool catching_up(Instant now) const;  // or it has heard of no other member yet
  // A member's first message has said that it is ahead, and its blocks are still due.
  [[nodiscard]] bool expects_blocks(Instant now) const { return now < quiet_until_; }
  [[nodiscard]] std::size_t heard_of(Instant now) const;        // other members, of late
  [[nodiscard]] virtual std::vector<NodeId> producers() const;  // whose blocks count now; none: anybody's
  // Judges a header. Whether its report is true is seen only by executing the chain.
  [[nodiscard]] std::optional<Ledger::Known> examine(const Block& block, const Ledger::Known& parent);

 protected:
  // The protocol's part. `parent` is the block before it.
  [[nodiscard]] virtual bool counts(const Block& block, const Ledger::Known& parent) = 0;
  [[nodiscard]] virtual std::uint64_t weight(const Block& block) const = 0;
  // Of a block that counts: moves its tally on from the parent's. False: it claims what it does not prove.
  [[nodiscard]] virtual bool tally(Ledger::Known& /*known*/, const Ledger::Known& /*parent*/) { return true; }
  // Whether the chain that ends there is to be followed instead of this one.
  [[nodiscard]] virtual bool better(const std::string& id);
  [[nodiscard]] virtual std::uint64_t final_height() { return ledger_.top().tally.final; }
  [[nodiscard]] virtual bool by_chance() const { return false; }  // a better chain may lack what is final
  // No block up to this height is undone. The lab lets chance take its course.
  [[nodiscard]] virtual std::uint64_t floor() const { return by_chance() && !hosted() ? 0 : final_; }
  virtual void tick(Env& env, Out& out) = 0;  // each `interval()`
  [[nodiscard]] virtual Duration interval() const = 0;
  virtual Duration until_tick(Env& /*env*/) { return interval(); }
  virtual void took(const Block& /*block*/, Out& /*out*/) {}  // a new block counts, followed or not
  virtual void changed(Env& /*env*/, Out& /*out*/) {}  // it follows another block, or the host has got on
  // Whom it speaks to: a traitor may keep to its own.
  [[nodiscard]] virtual const std::vector<NodeId>& audience() const { return settings_.members; }
  virtual void delegate(Env& /*env*/, NodeId /*to*/, Out& /*out*/) {}
  virtual void heard(Env& /*env*/, NodeId /*from*/, const Bytes& /*word*/, Out& /*out*/) {}
  [[nodiscard]] virtual std::optional<Report> report_on(std::uint64_t height) const {
    return host_->report(height);
  }

  [[nodiscard]] Host& host() const { return *host_; }
  [[nodiscard]] bool hosted() const { return !lab_; }
  // In ms since the genesis, by this node's clock.
  [[nodiscard]] std::uint64_t time(const Env& env) const { return host_->time(env.now); }
  [[nodiscard]] std::uint64_t clock() const { return clock_; }  // the same, as of this step
  // Where producers take turns. A block lies in its slot, behind its parent's. It may be half a slot early:
  // by then the producer in front of it has had its turn.
  [[nodiscard]] std::uint64_t slot_at(std::uint64_t time) const { return time / slot_length_; }
  [[nodiscard]] bool keeps_slot(const Block& block, std::uint64_t slot, const Ledger::Known& parent) const;
  // Whether it may build on its chain, or vote for it: it has checked all reports, and knows of no better
  // one.
  [[nodiscard]] bool ready(const Env& env) const;
  [[nodiscard]] Block next_block(std::uint64_t time) const;  // on the chain it follows, with what waits
  void publish(Env& env, const Block& block, Out& out, Ticket after = {});
  void publish_durably(Env& env, const Block& block, Out& out);  // nobody sees it before it is on the disk
  bool submit(const Transaction& transaction, Out& out);
  void to_all(const Message& message, Out& out, NodeId but = {}, Ticket after = {}) const;
  [[nodiscard]] Hello hello(const std::string& id) const;
  void finalise(Out& out);
  void reconsider(Env& env, Out& out);  // which chain to follow, once more than blocks speaks for one
  [[nodiscard]] const Settings& settings() const { return settings_; }
  [[nodiscard]] std::uint64_t stake(NodeId node) const;
  [[nodiscard]] std::uint64_t all_stake() const;
  Ledger ledger_;

 private:
  enum class Pass : std::uint8_t { on, nowhere, recovered };
  // The end of a chain that is only looked at: it has no bodies, or leaves out what is final here.
  struct Rival {
    std::string id;
    Ledger::Known known;
    std::uint64_t fork = 0;  // the height of the last block that this node has of it
    bool deep = false;       // it begins below the root
  };
  // Where finality is by chance, a node that was away could settle on the first fork that it is shown. So
  // what arrives behind a member's claim to more work is not final until that is met, or the member has had
  // its time.
  struct Claim {
    std::uint64_t weight = 0;
    std::uint64_t height = 0;   // of this node's chain, when it was made
    std::uint64_t reached = 0;  // by what the member has brought since
    Instant until;
  };
  struct Peer {
    Claim claim;
    std::uint64_t shown = 0;  // the weight of the heaviest headers that it has brought
    std::optional<Instant> heard;
    Instant not_before;             // it is asked for its chain
    std::optional<WantChain> more;  // to be asked for, when the host has got on
    Rival rival;
    bool stranger = false;  // it has another genesis
  };
  struct Threat {  // a heavier chain that leaves out what is final here
    std::uint64_t weight = 0;
    Instant since;
  };

  void take(Env& env, NodeId from, const Block& block, Pass pass, Out& out);
  void follow(Env& env, const std::string& id, Out& out);
  void choose(Env& env, Out& out);
  void settle(Env& env, Out& out);

  // catching_up.cc
  [[nodiscard]] std::string id_at(std::uint64_t height) const;
  [[nodiscard]] bool has(const std::string& id, std::uint64_t height) const;
  [[nodiscard]] bool lags() const;
  [[nodiscard]] std::uint64_t undoubted() const;  // the height up to which blocks may be final
  void await(Peer& peer, std::uint64_t weight);
  void adopt(Env& env, NodeId from, const std::string& id, const Block& orphan, Out& out);
  void want(Env& env, NodeId from, const std::string& id, Out& out);
  void ask_for_chain(Env& env, NodeId from, Out& out);
  void ask_on(Env& env, Out& out);
  void on(Env& env, NodeId from, const Hello& greeting, Out& out);
  void on(NodeId from, const WantChain& wanted, Out& out) const;
  void on(Env& env, NodeId from, const Blocks& answer, Out& out);
  bool walk(Env& env, NodeId from, std::span<const Block> blocks);
  void threaten(const Env& env, std::uint64_t weight);
  void weigh_threat(const Env& env);

  Settings settings_;
  std::shared_ptr<Host> lab_;
  Host* host_;
  std::uint64_t slot_length_;  // ms
  Bytes genesis_;              // as in a Hello
  std::vector<Block> recovered_;
  std::multimap<std::uint64_t, RecordKey> logged_;  // blocks, by height
  Ticket published_;                                // its own last block waits for this
  Instant now_;                                     // of this step
  std::uint64_t clock_ = 0;
  std::uint64_t checked_ = 0;  // the reports of its chain are true up to this height
  std::uint64_t final_ = 0;

  std::map<NodeId, Peer> peers_;
  std::map<std::string, Instant> asked_;  // for blocks, and when
  bool met_ = false;                      // another member
  NodeId supplier_;                       // of many blocks, and it has more ...
  Instant supplied_until_;                // ... which are due by then
  Instant quiet_until_;                   // the first word of a member was that it is ahead
  std::uint64_t proven_ = 0;              // final, by the headers of another node
  std::uint64_t proven_work_ = 0;
  Instant proof_due_;  // of more work than that. Words do not put it off, for they can be said again
  std::optional<Threat> threat_;
};

}  // namespace quorate::chain
