#include "chain/ledger.h"

#include <algorithm>

namespace quorate::chain {

Ledger::Ledger(Known root) : base_(root.block.height) {
  chain_.push_back(id_of(root.block));
  bytes_from_[root.from] = size_of(root.block);
  blocks_[head()] = std::move(root);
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
    // Those whose parents never come must not keep out the others for good.
    if (waits_for_.size() >= most_orphans || orphan_bytes_ >= most_orphan_bytes) {
      waits_for_.clear();
      orphans_.clear();
      orphan_bytes_ = 0;
    }
    if (waits_for_.try_emplace(id, missing).second) {
      orphan_bytes_ += size_of(block);
      orphans_.emplace(missing, std::pair(id, std::move(block)));
    }
    for (auto at = waits_for_.find(missing); at != waits_for_.end(); at = waits_for_.find(missing))
      missing = at->second;
    return missing;
  }
  add(id, {std::move(block), parent->second.weight + weight, parent->second.bad});
  return std::nullopt;
}

void Ledger::add(const std::string& id, Known known) {
  if (blocks_.contains(id)) return;
  const std::string parent = known.block.parent.str();
  children_.emplace(parent, id);
  bytes_from_[known.from] += size_of(known.block);
  if (!known.bad) {
    ends_.erase(parent);
    ends_.insert(id);
  }
  blocks_.emplace(id, std::move(known));
}

std::size_t Ledger::bytes_from(NodeId node) const {
  const auto at = bytes_from_.find(node);
  return at == bytes_from_.end() ? 0 : at->second;
}

std::vector<std::string> Ledger::all_from(const std::string& id) const {
  std::vector<std::string> all{id};
  for (std::size_t next = 0; next < all.size(); ++next) {
    const auto [first, last] = children_.equal_range(all[next]);
    for (auto child = first; child != last; ++child) all.push_back(child->second);
  }
  return all;
}

void Ledger::condemn(const std::string& id) {
  for (const std::string& each : all_from(id)) {
    blocks_[each].bad = true;
    ends_.erase(each);
  }
  const std::string parent = find(id)->block.parent.str();
  const auto [first, last] = children_.equal_range(parent);
  if (std::all_of(first, last, [this](const auto& child) { return find(child.second)->bad; }))
    ends_.insert(parent);
}

void Ledger::erase(const std::string& id) {
  const auto gone = blocks_.extract(id);
  bytes_from_[gone.mapped().from] -= size_of(gone.mapped().block);
  children_.erase(id);
  ends_.erase(id);
}

void Ledger::forget_below(std::uint64_t height) {
  if (height <= base_) return;
  for (; base_ < height; ++base_, chain_.pop_front()) {
    const auto [first, last] = children_.equal_range(chain_[0]);
    for (const auto& [parent, child] : std::vector<std::pair<std::string, std::string>>(first, last)) {
      if (child == chain_[1]) continue;
      for (const std::string& each : all_from(child)) erase(each);
    }
    erase(chain_[0]);
  }
  std::erase_if(orphans_, [this](const auto& each) {
    const auto& [id, block] = each.second;
    if (block.height > base_) return false;
    orphan_bytes_ -= size_of(block);
    return waits_for_.erase(id) != 0;
  });
}

std::vector<std::pair<std::string, Block>> Ledger::adopt_orphans(const std::string& parent) {
  std::vector<std::pair<std::string, Block>> out;
  const auto [first, last] = orphans_.equal_range(parent);
  for (auto at = first; at != last; ++at) {
    waits_for_.erase(at->second.first);
    orphan_bytes_ -= size_of(at->second.second);
    out.push_back(std::move(at->second));
  }
  orphans_.erase(first, last);
  return out;
}

bool Ledger::on_chain(const std::string& id) const {
  const Known* known = find(id);
  return known != nullptr && known->block.height <= height() && at(known->block.height) == id;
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
      condemn(next);
      for (auto back = move.applied.rbegin(); back != move.applied.rend(); ++back) undo(find(*back)->block);
      chain_.resize(fork - base_ + 1);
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
