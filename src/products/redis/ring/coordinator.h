// Reads and writes keys by sloppy quorums. Any member coordinates the requests of its own clients.
//
//   fetch from R owners ─▶ merge ─▶ act ─▶ keep it here, and send it to all holders ─▶ W have it on disk
//
// A coordinator keeps what it writes or reads until every holder has it: as its own row, or as a hint. So its
// clients read their own writes, and never go back in time, whatever N, R and W are.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "redis/ring/commands.h"
#include "redis/ring/peers.h"
#include "redis/ring/site.h"

namespace quorate::eventual {

struct Access {
  std::string key;
  bool writes = false;           // it need not wait for an owner
  std::optional<Parts> parts{};  // an excerpt with these may do
  Seen seen{};
  bool readable = false;  // R have answered, and an owner is among them
  bool writable = false;  // so many have answered that a write may succeed
  bool stored = false;    // W have the change, or there was none
};

class Coordinator {
 public:
  using Step = std::move_only_function<void(std::span<Access>)>;

  Coordinator(Site& site, Peers& peers);

  // `act` may change what was seen; it may be null. Both may run before this returns. No key comes twice.
  // Where excerpts do not do, all begins again with whole values. So `act` may run twice.
  void run(std::vector<Access> keys, Quorum quorum, Step act, Step done);

  void on(NodeId from, const Fetched& fetched);
  void on(NodeId from, const Stored& stored);
  void timer();
  void close() { operations_.clear(), fetching_.clear(); }

  // Erases of a hint what every holder has on its disk.
  void release(std::string_view key, const Bytes& delivered);
  [[nodiscard]] bool has_ended_all_before(std::uint64_t term) const;
  [[nodiscard]] std::size_t under_way() const { return operations_.size(); }

 private:
  enum class Phase : std::uint8_t { fetching, storing, lingering };
  struct Poll {   // of one key
    Bytes row{};  // this member's: at first, and then as it was sent
    std::uint64_t hash = 0;
    Bytes stored{};  // see Excerpt
    Nodes asked{};
    Nodes owners{};  // that have answered, are whole, and are among the first N
    Nodes others{};
    std::vector<std::uint64_t> hashes{};  // of the rows of `owners`
    bool differs = false;                 // somebody has another row
    bool proven = false;                  // a whole owner has answered
    std::optional<Part> witness{};        // of the excerpts
    bool clash = false;                   // they have different ones
    bool open = true;

    void note(std::optional<Part> its_witness);
    [[nodiscard]] bool has(NodeId member) const { return among(owners, member) || among(others, member); }
  };
  struct Operation {
    std::uint64_t id = 0;
    std::uint64_t term = 0;
    Quorum quorum;
    std::vector<Access> keys;
    std::vector<Poll> polls{};
    Step act;
    Step done;
    Phase phase = Phase::fetching;
    std::size_t open = 0;
    Instant deadline{};
    Instant asked_at{};
    Instant wake_at{};
    bool hedged = false;  // every owner is asked
    bool late = false;    // no owner is waited for
  };

  void count_own_row(Operation& operation, std::size_t item);
  void ask(Operation& operation, std::size_t item, NodeId member);
  [[nodiscard]] bool canvass(Operation& operation, std::size_t item, std::size_t wanted);
  void look_at(Operation& operation, std::size_t item);
  void go_on(Operation& operation);
  [[nodiscard]] bool act(Operation& operation);
  void run_again(Operation& operation);
  void keep_read(const Access& access, const Poll& poll);
  void store(Operation& operation, std::size_t item);
  void finish(Operation& operation);
  void wake(Operation& operation);
  void wake_in(Operation& operation, Duration time);

  Site* site_;
  Peers* peers_;
  std::map<std::uint64_t, Operation> operations_;
  std::multimap<std::string_view, Seen*> fetching_;  // by key
  // By range: the last serial that was used when a hint was erased. Later totals are still here.
  std::array<std::uint64_t, range_count> released_{};
  Instant timer_at_ = Instant::max();
};

}  // namespace quorate::eventual
