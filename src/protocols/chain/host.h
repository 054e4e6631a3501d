// What a chain is for. A host fills blocks, executes the final ones, keeps them, and has the keys. The
// server's is a ledger on disk (src/products/ethereum/ledger). The lab's has fixed stakes, and leaves all
// blocks in memory.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "chain/ledger.h"

namespace quorate::chain {

// No call may enter the follower. A host tells of its progress by Follower::resume().
class Host {
 public:
  Host() = default;
  Host(const Host&) = delete;
  Host& operator=(const Host&) = delete;
  virtual ~Host() = default;

  // Its blocks.
  [[nodiscard]] virtual Ledger::Known root() const = 0;     // the last one that it has executed
  [[nodiscard]] virtual std::uint64_t settled() const = 0;  // up to this height it keeps them, durably
  // One of those. Its body may be pruned. Its tally is there if the protocol's finality is by chance.
  [[nodiscard]] virtual Ledger::Known kept(std::uint64_t height, bool with_body) const = 0;
  // On the block at that height. Nothing: it is not executed yet.
  [[nodiscard]] virtual std::optional<Report> report(std::uint64_t height) const = 0;
  [[nodiscard]] virtual bool fits(const Block& block) const = 0;  // its bounds; the body may be missing
  virtual void fill(Block& block, const Ledger& ledger) = 0;      // which follows the head
  // It may take holders out of the electorate behind a block that counts. All nodes must do the same.
  virtual void amend(Ledger::Known& /*known*/, const Tally& /*before*/) const {}

  // Its keys.
  [[nodiscard]] virtual NodeId identity() const = 0;  // as a producer
  [[nodiscard]] virtual bool may_sign() const {
    return true;
  }  // false: it neither produces nor votes for now
  [[nodiscard]] virtual Bytes sign(NodeId as, std::string_view text) const = 0;
  [[nodiscard]] virtual bool verify(const Stake& by, std::string_view text, const Bytes& signature) const = 0;
  [[nodiscard]] virtual bool at_stake(const Bytes& key) const = 0;  // there is something to burn

  // Its machine.
  [[nodiscard]] virtual std::uint64_t time(Instant now) const = 0;               // in ms
  virtual void work(std::function<void()> job, std::function<void()> then) = 0;  // the job on any thread

  // What it must know.
  virtual void outrun(NodeId by) = 0;  // that node has proven final blocks, and has pruned their bodies
  virtual void warn(const std::string& words) = 0;
  virtual void alarm(const std::string& words) = 0;  // what it has executed is not the best chain
};

[[nodiscard]] std::shared_ptr<Host> make_lab_host(const Settings& settings, Stakes stakes);

}  // namespace quorate::chain
