// The transactions that one node has taken and that are in no block yet. One is due if all earlier nonces of
// its sender are used or here. The others wait, and the oldest of them makes room when the pool is full.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <vector>

#include "ethereum/model/transaction.h"

namespace quorate::models::ethereum {

class Pool {
 public:
  struct Limits {
    std::size_t transactions = 16'384;
    std::size_t bytes = 32U << 20U;
  };
  // Of each transaction that leaves. Refusal::nonce_too_low: a block has its nonce, perhaps from this very
  // one. Refusal::nonce_too_high: it stays, and is due no longer. It must not call the pool.
  using Told = std::function<void(const Hash& hash, Refusal why)>;

  Pool(Limits limits, Told told) : limits_(limits), told_(std::move(told)) {}

  // Of a valid transaction with its sender, whose account has the nonce `next`.
  [[nodiscard]] Refusal add(Transaction transaction, std::uint64_t next);
  void advance(const Address& sender, std::uint64_t next);
  void drop(const Hash& hash, Refusal why);
  // What is due and fits into one bundle; senders take turns. It stays here until advance() or drop().
  // `placed`: it is in a block that is not executed yet.
  [[nodiscard]] std::vector<const Transaction*> offer(
      std::uint64_t gas, std::size_t count, std::size_t bytes,
      const std::function<bool(const Transaction&)>& placed = nullptr);

  [[nodiscard]] const Transaction* find(const Hash& hash) const;
  [[nodiscard]] bool is_due(const Transaction& transaction) const;
  [[nodiscard]] bool has(const Address& sender) const { return queues_.contains(sender); }
  [[nodiscard]] std::vector<Address> senders() const;
  [[nodiscard]] std::uint64_t next_free_nonce(const Address& sender, std::uint64_t next) const;
  [[nodiscard]] std::size_t due() const { return by_hash_.size() - waiting_.size(); }
  [[nodiscard]] std::size_t waiting() const { return waiting_.size(); }

 private:
  struct Entry {
    Transaction transaction;
    std::uint64_t arrival = 0;
    bool offered = false;  // a block may get it at any time
  };
  struct Queue {
    std::map<std::uint64_t, Entry> entries;  // by nonce
    std::uint64_t gap = 0;                   // the first nonce that is neither used nor here
    bool in_turn = false;
  };

  void remove(Queue& queue, std::uint64_t nonce, Refusal why);
  void tidy(const Address& sender);

  Limits limits_;
  Told told_;
  std::map<Address, Queue> queues_;
  std::map<Hash, const Transaction*> by_hash_;
  std::map<std::uint64_t, Hash> waiting_;  // by arrival
  std::deque<Address> turns_;
  std::uint64_t arrivals_ = 0;
  std::size_t bytes_ = 0;
};

}  // namespace quorate::models::ethereum
