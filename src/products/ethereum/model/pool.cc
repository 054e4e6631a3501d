#include "ethereum/model/pool.h"

#include <algorithm>

namespace quorate::models::ethereum {
namespace {

bool outbids(const Word& fee, const Word& before) { return fee >= before && fee - before >= before / 10; }

}  // namespace

const Transaction* Pool::find(const Hash& hash) const {
  const auto found = by_hash_.find(hash);
  return found == by_hash_.end() ? nullptr : found->second;
}

bool Pool::is_due(const Transaction& transaction) const {
  return transaction.nonce < queues_.at(transaction.sender).gap;
}

std::vector<Address> Pool::senders() const {
  std::vector<Address> all;
  for (const auto& each : queues_) all.push_back(each.first);
  return all;
}

std::uint64_t Pool::next_free_nonce(const Address& sender, std::uint64_t next) const {
  const auto found = queues_.find(sender);
  if (found == queues_.end()) return next;
  next = std::max(next, found->second.gap);
  while (found->second.entries.contains(next)) ++next;  // if advance() is yet to be called
  return next;
}

Refusal Pool::add(Transaction transaction, std::uint64_t next) {
  const Address sender = transaction.sender;
  const std::uint64_t nonce = transaction.nonce;
  advance(sender, next);
  const Entry* rival = nullptr;
  if (has(sender) && queues_[sender].entries.contains(nonce)) rival = &queues_[sender].entries[nonce];
  if (rival != nullptr) {
    const Transaction& before = rival->transaction;
    if (rival->offered) return Refusal::already_offered;
    if (transaction.fee_cap == before.fee_cap || !outbids(transaction.fee_cap, before.fee_cap) ||
        !outbids(transaction.tip, before.tip))
      return Refusal::underpriced;
    if (bytes_ - before.raw.size() + transaction.raw.size() > limits_.bytes) return Refusal::pool_full;
    remove(queues_[sender], nonce, Refusal::replaced);
  }
  while (by_hash_.size() >= limits_.transactions || bytes_ + transaction.raw.size() > limits_.bytes) {
    if (waiting_.empty()) return Refusal::pool_full;
    drop(Hash(waiting_.begin()->second), Refusal::pool_full);
  }
  Queue& queue = queues_[sender];
  queue.gap = std::max(queue.gap, next);
  bytes_ += transaction.raw.size();
  const Entry& entry = queue.entries[nonce] = {std::move(transaction), ++arrivals_};
  by_hash_[entry.transaction.hash] = &entry.transaction;
  if (nonce >= queue.gap) waiting_[entry.arrival] = entry.transaction.hash;
  tidy(sender);
  return Refusal::none;
}

void Pool::advance(const Address& sender, std::uint64_t next) {
  if (!has(sender)) return;
  Queue& queue = queues_[sender];
  while (!queue.entries.empty() && queue.entries.begin()->first < next)
    remove(queue, queue.entries.begin()->first, Refusal::nonce_too_low);
  queue.gap = std::max(queue.gap, next);
  tidy(sender);
}

void Pool::drop(const Hash& hash, Refusal why) {
  const Transaction* transaction = find(hash);
  if (transaction == nullptr) return;
  const Address sender = transaction->sender;
  const std::uint64_t nonce = transaction->nonce;
  Queue& queue = queues_[sender];
  remove(queue, nonce, why);
  for (auto at = queue.entries.upper_bound(nonce); at != queue.entries.end() && at->first < queue.gap; ++at) {
    at->second.offered = false;
    waiting_[at->second.arrival] = at->second.transaction.hash;
    told_(at->second.transaction.hash, Refusal::nonce_too_high);
  }
  queue.gap = std::min(queue.gap, nonce);
  tidy(sender);
}

void Pool::remove(Queue& queue, std::uint64_t nonce, Refusal why) {
  const auto gone = queue.entries.extract(nonce);
  const Entry& entry = gone.mapped();
  by_hash_.erase(entry.transaction.hash);
  waiting_.erase(entry.arrival);
  bytes_ -= entry.transaction.raw.size();
  told_(entry.transaction.hash, why);
}

// Makes due what has become so, and forgets a sender that has nothing left.
void Pool::tidy(const Address& sender) {
  Queue& queue = queues_[sender];
  for (; queue.entries.contains(queue.gap); ++queue.gap) waiting_.erase(queue.entries[queue.gap].arrival);
  if (queue.in_turn) return;
  if (queue.entries.empty()) {
    queues_.erase(sender);
  } else if (queue.entries.begin()->first < queue.gap) {
    queue.in_turn = true;
    turns_.push_back(sender);
  }
}

std::vector<const Transaction*> Pool::offer(std::uint64_t gas, std::size_t count, std::size_t bytes,
                                            const std::function<bool(const Transaction&)>& placed) {
  std::vector<const Transaction*> chosen;
  for (std::size_t left = turns_.size(); left != 0; --left) {
    const Address sender = turns_.front();
    Queue& queue = queues_[sender];
    const std::size_t before = chosen.size();
    for (auto& [nonce, entry] : queue.entries) {
      if (nonce >= queue.gap) break;
      const Transaction& transaction = entry.transaction;
      if (placed && placed(transaction)) continue;
      if (transaction.gas > gas || transaction.raw.size() > bytes || chosen.size() == count) {
        if (chosen.size() == before) return chosen;  // it is the first of the next bundle
        break;
      }
      gas -= transaction.gas;
      bytes -= transaction.raw.size();
      entry.offered = true;
      chosen.push_back(&transaction);
    }
    turns_.pop_front();
    queue.in_turn = false;
    tidy(sender);
  }
  return chosen;
}

}  // namespace quorate::models::ethereum
