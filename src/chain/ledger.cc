#include "chain/ledger.h"

#include <algorithm>

#include "core/codec.h"
#include "crypto/sha256.h"

namespace quorate::chain {

std::string id_of(const Block& block) { return crypto::sha256(codec::encode(block).view()); }

Ledger::Ledger() {
  const Block genesis;
  chain_.push_back(id_of(genesis));
  blocks_[chain_.front()] = {genesis, 0, false};
  ends_.insert(head());
}

const Ledger::Known* Ledger::find(const std::string& id) const {
  const auto at = blocks_.find(id);
  return at == blocks_.end() ? nullptr : &at->second;
}

std::optional<std::string> Ledger::add(const std::string& id, Block block, std::uint64_t weight) {
  const auto parent = blocks_.find(block.parent.str());
  if (parent == blocks_.end()) {
    std::string missing = block.parent.str();
    if (!waits_for_.contains(id) && waits_for_.size() < most_orphans) {
      waits_for_[id] = missing;
      orphans_.emplace(missing, std::pair(id, std::move(block)));
    }
    for (auto at = waits_for_.find(missing); at != waits_for_.end(); at = waits_for_.find(missing))
      missing = at->second;
    return missing;
  }
  const Known known{std::move(block), parent->second.weight + weight, parent->second.bad};
  blocks_.emplace(id, known);
  ends_.erase(parent->first);
  if (!known.bad) ends_.insert(id);
  return std::nullopt;
}

std::vector<std::pair<std::string, Block>> Ledger::adopt_orphans(const std::string& parent) {
  std::vector<std::pair<std::string, Block>> out;
  const auto [first, last] = orphans_.equal_range(parent);
  for (auto at = first; at != last; ++at) {
    waits_for_.erase(at->second.first);
    out.push_back(std::move(at->second));
  }
  orphans_.erase(first, last);
  return out;
}

bool Ledger::on_chain(const std::string& id) const {
  const Known* known = find(id);
  return known != nullptr && known->block.height < chain_.size() && chain_[known->block.height] == id;
}

bool Ledger::descends(std::string id, const std::string& ancestor) const {
  const Known* above = find(ancestor);
  for (const Known* known = find(id); known != nullptr && above != nullptr; known = find(id)) {
    if (id == ancestor) return true;
    if (known->block.height <= above->block.height) return false;
    id = known->block.parent.str();
  }
  return false;
}

std::optional<Ledger::Move> Ledger::follow(const std::string& id, std::uint64_t floor) {
  std::vector<std::string> path;  // newest first
  std::string at = id;
  for (; !on_chain(at); at = find(at)->block.parent.str()) {
    if (find(at) == nullptr || find(at)->bad) return std::nullopt;
    path.push_back(at);
  }
  const std::uint64_t fork = find(at)->block.height;
  if (fork < floor) return std::nullopt;
  Move move;
  while (height() > fork) {
    undo(find(head())->block);
    move.undone.push_back(head());
    chain_.pop_back();
  }
  std::ranges::reverse(path);
  for (const std::string& next : path) {
    if (!apply(find(next)->block)) {
      // It spends what is not there, or twice: never again. Back to where the chain was.
      blocks_[next].bad = true;
      for (auto& [other, known] : blocks_) known.bad = known.bad || descends(other, next);
      std::erase_if(ends_, [&](const std::string& end) { return find(end)->bad; });
      ends_.insert(head());
      for (auto back = move.applied.rbegin(); back != move.applied.rend(); ++back) undo(find(*back)->block);
      chain_.resize(fork + 1);
      for (auto again = move.undone.rbegin(); again != move.undone.rend(); ++again) {
        (void)apply(find(*again)->block);
        chain_.push_back(*again);
      }
      return std::nullopt;
    }
    chain_.push_back(next);
    move.applied.push_back(next);
  }
  return move;
}

bool Ledger::possible(const Transaction& transaction) const {
  const std::string spends = transaction.spends.str();
  const std::string creates = transaction.creates.str();
  const bool there = spends.starts_with("genesis/") || created_.contains(spends);
  return there && !spent_.contains(spends) && !created_.contains(creates) && !creates.starts_with("genesis/");
}

bool Ledger::apply(const Block& block) {
  for (std::size_t i = 0; i < block.transactions.size(); ++i) {
    const Transaction& transaction = block.transactions[i];
    if (!possible(transaction)) {
      for (; i > 0; --i) {
        spent_.erase(block.transactions[i - 1].spends.str());
        created_.erase(block.transactions[i - 1].creates.str());
      }
      return false;
    }
    spent_.insert(transaction.spends.str());
    created_.insert(transaction.creates.str());
  }
  // Rival payments with the same coin go too, or they would fill the pool for good.
  for (const Transaction& transaction : block.transactions) {
    auto waits = pool_.lower_bound({transaction.spends, {}});
    while (waits != pool_.end() && waits->spends == transaction.spends) waits = pool_.erase(waits);
  }
  return true;
}

// What it held waits again.
void Ledger::undo(const Block& block) {
  for (auto at = block.transactions.rbegin(); at != block.transactions.rend(); ++at) {
    spent_.erase(at->spends.str());
    created_.erase(at->creates.str());
    if (pool_.size() < most_waiting) pool_.insert(*at);
  }
}

bool Ledger::submit(const Transaction& transaction) {
  if (pool_.size() >= most_waiting || pool_.contains(transaction) ||
      spent_.contains(transaction.spends.str()))
    return false;
  return pool_.insert(transaction).second;
}

std::vector<Transaction> Ledger::waiting(std::size_t most) const {
  std::vector<Transaction> out;
  std::set<std::string> taken;
  std::set<std::string> made;
  for (const Transaction& transaction : pool_) {
    if (out.size() == most) break;
    if (possible(transaction) && taken.insert(transaction.spends.str()).second &&
        made.insert(transaction.creates.str()).second)
      out.push_back(transaction);
  }
  return out;
}

}  // namespace quorate::chain
