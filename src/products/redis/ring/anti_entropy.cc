#include "redis/ring/anti_entropy.h"

#include <algorithm>
#include <utility>

namespace quorate::eventual {
namespace {

constexpr std::size_t nodes_of_a_question = 512;
// At a stretch.
constexpr std::size_t rows_compared = 2048;
constexpr std::size_t bytes_compared = 1U << 20U;

}  // namespace

void AntiEntropy::follow_charter() {
  passes_.clear();
  for (const auto& [member, peer] : peers_->all()) {
    std::vector<bool>& shared = passes_[member].shared;
    for (std::size_t range = 0; range < range_count; ++range)
      shared.push_back(site_->holds(range) && among(site_->ring[range].holders, member));
  }
}

bool AntiEntropy::has_passed_all() const {
  return std::ranges::all_of(passes_, [this](const auto& each) { return each.second.passed == site_->term; });
}

// Also those that seem dead are asked: so the end of a partition is noticed at once.
void AntiEntropy::tend() {
  const Instant now = site_->now();
  for (auto& [member, pass] : passes_) {
    if (pass.term != 0 && now >= pass.again_at) {
      peers_->missed(member, pass.sent_at);
      send(member, pass);
    }
    if (pass.term != 0 || (pass.passed == site_->term && now < pass.again_at)) continue;
    pass.term = site_->term;
    pass.differing[0] = {0};
    step(member, pass);
  }
}

std::uint64_t AntiEntropy::sum(const Pass& pass, std::uint32_t level, std::uint32_t index) const {
  if (level >= range_level)
    return level > range_level || pass.shared[index] ? site_->store.sum(level, index) : 0;
  std::uint64_t total = 0;
  for (std::uint32_t child = 0; child < tree_fanout; ++child)
    total += sum(pass, level + 1, index * tree_fanout + child);
  return total;
}

// The deepest nodes first, so that little is kept in mind.
void AntiEntropy::step(NodeId member, Pass& pass) {
  pass.question.id = site_->next_id();
  pass.sent_at = site_->now();
  if (!pass.leaves.empty()) {
    choose_rows(pass);
    return send(member, pass);
  }
  for (std::uint32_t level = leaf_level + 1; level-- != 0;) {
    auto& nodes = pass.differing[level];
    if (nodes.empty()) continue;
    const auto first = nodes.end() - static_cast<std::ptrdiff_t>(std::min(nodes.size(), nodes_of_a_question));
    pass.question.level = level;
    pass.question.nodes.assign(first, nodes.end());
    nodes.erase(first, nodes.end());
    return send(member, pass);
  }
  pass.passed = std::exchange(pass.term, 0);
  pass.theirs.clear();
  pass.again_at = site_->now() + site_->settings.patience;
}

void AntiEntropy::choose_rows(Pass& pass) {
  pass.question.nodes.clear();
  const auto at = site_->store.cursor();
  std::size_t rows = 0;
  std::size_t bytes = 0;
  for (; !pass.leaves.empty(); pass.leaves.pop_back()) {
    const std::uint32_t leaf = pass.leaves.back();
    at->seek(pass.from.empty() ? first_key_of_leaf(leaf) : std::exchange(pass.from, {}));
    for (; at->valid() && leaf_of(at->key()) == leaf; at->next()) {
      if (rows >= rows_compared || bytes >= bytes_compared) return void(pass.from = at->key());
      bytes += bytes_behind(at->value());
      if (!pass.theirs.contains(hash_of(at->key(), at->value())))
        pass.unconfirmed.emplace(static_cast<std::uint32_t>(rows), at->key());
      ++rows;
    }
  }
}

// Rows are read anew each time: an old one must not arrive under a new round. Where there is none to send, an
// empty question lets others have their turn.
void AntiEntropy::send(NodeId member, Pass& pass) {
  const Duration patience = site_->settings.patience;
  const bool has_rows = !pass.unconfirmed.empty();
  pass.again_at =
      site_->now() + (has_rows ? std::clamp(site_->now() - pass.sent_at, patience, 3 * patience) : patience);
  if (!has_rows) return site_->send(member, pass.question);
  rows_sent_ += pass.unconfirmed.size();
  for (const auto& [item, key] : pass.unconfirmed)
    site_->send_row(member, {pass.question.id, item}, key, site_->store.get_without(key, pass.theirs));
}

void AntiEntropy::on(NodeId from, const Compare& compare) {
  const auto pass = passes_.find(from);
  if (pass == passes_.end() || compare.level > leaf_level || compare.nodes.size() > nodes_of_a_question)
    return;
  Compared answer{compare.id};
  const auto at = compare.level == leaf_level && !compare.nodes.empty() ? site_->store.cursor() : nullptr;
  std::size_t bytes = 0;
  for (const std::uint32_t node : compare.nodes) {
    if (node >> (4 * compare.level) != 0) return;
    if (at && (answer.hashes.size() >= rows_compared || bytes >= bytes_compared)) break;
    ++answer.nodes;
    for (std::uint32_t child = 0; !at && child < tree_fanout; ++child)
      answer.hashes.push_back(sum(pass->second, compare.level + 1, node * tree_fanout + child));
    if (!at || site_->store.sum(leaf_level, node) == 0) continue;
    for (at->seek(first_key_of_leaf(node)); at->valid() && leaf_of(at->key()) == node; at->next()) {
      answer.hashes.push_back(hash_of(at->key(), at->value()));
      site_->store.add_hashes(at->key(), at->value(), answer.hashes);
      bytes += bytes_behind(at->value());
    }
  }
  site_->send(from, std::move(answer), site_->mark());
}

void AntiEntropy::on(NodeId from, const Compared& compared) {
  const auto found = passes_.find(from);
  if (found == passes_.end()) return;
  Pass& pass = found->second;
  const Compare& question = pass.question;
  const std::uint32_t level = question.level;
  if (pass.term == 0 || compared.id != question.id || compared.nodes > question.nodes.size() ||
      (level != leaf_level && compared.hashes.size() != question.nodes.size() * tree_fanout))
    return;
  if (level == 0) peers_->answered(from, site_->now() - pass.sent_at);
  if (level == leaf_level && !question.nodes.empty()) {
    const auto rest = question.nodes.begin() + compared.nodes;
    pass.leaves.assign(question.nodes.begin(), rest);
    pass.differing[level].insert(pass.differing[level].end(), rest, question.nodes.end());
    pass.theirs = {compared.hashes.begin(), compared.hashes.end()};
  }
  for (std::size_t i = 0; level != leaf_level && i < compared.hashes.size(); ++i) {
    const auto child =
        static_cast<std::uint32_t>(question.nodes[i / tree_fanout] * tree_fanout + i % tree_fanout);
    const std::uint64_t own = sum(pass, level + 1, child);
    if (own != 0 && own != compared.hashes[i]) pass.differing[level + 1].push_back(child);
  }
  step(from, pass);
}

void AntiEntropy::on(NodeId from, const Stored& stored) {
  const auto found = passes_.find(from);
  if (found == passes_.end()) return;
  Pass& pass = found->second;
  if (stored.tag.id == pass.question.id && pass.unconfirmed.erase(stored.tag.item) != 0 &&
      pass.unconfirmed.empty())
    step(from, pass);
}

}  // namespace quorate::eventual
