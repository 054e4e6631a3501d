#include "storage/runs.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <xxhash.h>

namespace quorate::storage {

struct Runs::Node {
  struct Sums {
    std::int64_t keys = 0;
    std::size_t bytes = 0;
    std::uint32_t runs = 0;
    std::uint32_t uncounted = 0;
  };
  Run run;
  std::shared_ptr<Node> left = {};
  std::shared_ptr<Node> right = {};
  Sums sums = {};  // of the subtree
  std::uint64_t priority = 0;
};

namespace {

using RunNode = Runs::Node;
using RunTree = std::shared_ptr<RunNode>;

std::size_t memory_of(const Run& run) {
  constexpr std::size_t of_the_allocator = 48;
  return sizeof(RunNode) + of_the_allocator + run.begin.size();
}

RunNode::Sums sums_of(const RunTree& tree) { return tree ? tree->sums : RunNode::Sums{}; }

void sum_up(RunNode& node) {
  const auto left = sums_of(node.left);
  const auto right = sums_of(node.right);
  node.sums = {left.keys + right.keys + node.run.keys.value_or(0),
               left.bytes + right.bytes + memory_of(node.run), left.runs + right.runs + 1,
               left.uncounted + right.uncounted + (node.run.keys ? 0U : 1U)};
}

RunTree tree_of(Run run) {
  auto node = std::make_shared<RunNode>(RunNode{std::move(run)});
  // With its address as the seed, no choice of keys makes the tree deep.
  node->priority = XXH3_64bits_withSeed(node->run.begin.data(), node->run.begin.size(),
                                        reinterpret_cast<std::uintptr_t>(node.get()));
  sum_up(*node);
  return node;
}

RunNode& unshared(RunTree& tree) {
  if (tree.use_count() > 1) tree = std::make_shared<RunNode>(*tree);
  return *tree;
}

// The runs that begin before `key`, and the others.
std::pair<RunTree, RunTree> split_at(RunTree tree, std::string_view key) {
  if (!tree) return {};
  RunNode& node = unshared(tree);
  const bool before = node.run.begin.view() < key;
  auto [low, high] = split_at(std::move(before ? node.right : node.left), key);
  (before ? node.right : node.left) = std::move(before ? low : high);
  sum_up(node);
  if (before) return {std::move(tree), std::move(high)};
  return {std::move(low), std::move(tree)};
}

RunTree joined(RunTree low, RunTree high) {
  if (!low) return high;
  if (!high) return low;
  if (low->priority > high->priority) {
    RunNode& node = unshared(low);
    node.right = joined(std::move(node.right), std::move(high));
    sum_up(node);
    return low;
  }
  RunNode& node = unshared(high);
  node.left = joined(std::move(low), std::move(node.left));
  sum_up(node);
  return high;
}

struct RunPlace {
  const Run* run = nullptr;   // that holds the key
  const Run* next = nullptr;  // null behind the last
  std::int64_t keys_before = 0;
};

RunPlace place_of(const RunTree& tree, std::string_view key) {
  RunPlace place;
  std::int64_t passed = 0;
  for (const RunNode* node = tree.get(); node != nullptr;) {
    if (key < node->run.begin.view()) {
      place.next = &node->run;
      node = node->left.get();
      continue;
    }
    place.run = &node->run;
    place.keys_before = passed + sums_of(node->left).keys;
    passed = place.keys_before + node->run.keys.value_or(0);
    node = node->right.get();
  }
  return place;
}

const Run* first_uncounted(const RunTree& tree, std::string_view from) {
  if (sums_of(tree).uncounted == 0) return nullptr;
  if (tree->run.begin.view() >= from) {
    if (const Run* found = first_uncounted(tree->left, from)) return found;
    if (!tree->run.keys) return &tree->run;
  }
  return first_uncounted(tree->right, from);
}

void list_runs(const RunTree& tree, std::vector<Run>& runs) {
  if (!tree) return;
  list_runs(tree->left, runs);
  runs.push_back(tree->run);
  list_runs(tree->right, runs);
}

// Joins counted neighbours up to `most` keys, and those that are not counted. Tells the memory of the rest.
std::size_t join_short(std::vector<Run>& runs, std::int64_t most) {
  std::vector<Run> left;
  std::size_t bytes = 0;
  for (Run& run : runs) {
    Run* last = left.empty() ? nullptr : &left.back();
    if (last != nullptr && last->keys && run.keys && *last->keys + *run.keys <= most) {
      *last->keys += *run.keys;
    } else if (last == nullptr || last->keys || run.keys) {
      bytes += memory_of(run);
      left.push_back(std::move(run));
    }
  }
  runs = std::move(left);
  return bytes;
}

}  // namespace

Runs::Runs() : root_(tree_of({})) {}

void Runs::add(std::string_view key, std::int64_t keys) {
  const Run& run = *place_of(root_, key).run;
  if (!run.keys) return;
  const std::string_view begin = run.begin.view();  // a copy of its node shares these bytes
  for (RunTree* tree = &root_;;) {
    RunNode& node = unshared(*tree);
    node.sums.keys += keys;
    const int order = begin.compare(node.run.begin.view());
    if (order == 0) {
      *node.run.keys += keys;
      return;
    }
    tree = order < 0 ? &node.left : &node.right;
  }
}

Stretch Runs::front(std::string_view from, std::string_view end) const {
  const RunPlace first = place_of(root_, from);
  const bool ends_within =
      first.next != nullptr ? !end.empty() && end < first.next->begin.view() : !end.empty();
  const bool whole = first.run->begin == from && !ends_within;
  if (!whole || !first.run->keys) {
    const bool uncounted = !first.run->keys;
    return {.end = std::string(ends_within || first.next == nullptr ? end : first.next->begin.view()),
            .keys = first.run->keys == 0 ? first.run->keys : std::nullopt,
            .uncounted = uncounted,
            .hole = uncounted && whole};
  }
  const Run* gap = first_uncounted(root_, from);
  const std::string_view stop =
      gap != nullptr && lies_before(gap->begin.view(), end) ? gap->begin.view() : end;
  if (stop.empty()) return {.end = {}, .keys = root_->sums.keys - first.keys_before};
  const RunPlace last = place_of(root_, stop);
  return {.end = last.run->begin.str(), .keys = last.keys_before - first.keys_before};
}

void Runs::replace(std::span<const Run> runs, std::string_view end) {
  const std::string_view from = runs.front().begin.view();
  const Bytes cut_in_front = place_of(root_, from).run->begin;
  const bool cut_behind = !end.empty() && place_of(root_, end).run->begin != end;
  auto [tree, rest] = split_at(std::move(root_), cut_in_front.view());
  if (cut_in_front != from) tree = joined(std::move(tree), tree_of({cut_in_front, std::nullopt}));
  for (const Run& run : runs) tree = joined(std::move(tree), tree_of(run));
  if (cut_behind) tree = joined(std::move(tree), tree_of({Bytes::copy(end), std::nullopt}));
  root_ = end.empty() ? std::move(tree) : joined(std::move(tree), split_at(std::move(rest), end).second);
}

void Runs::shrink_to(std::size_t bytes) {
  std::vector<Run> runs;
  list_runs(root_, runs);
  for (std::int64_t most = keys_a_run(bytes); join_short(runs, most) > bytes; most = 2 * most + 1) {
    if (most < root_->sums.keys) continue;
    runs.assign(1, Run{});  // the counted parts lie too far apart, or begin with very long keys
    break;
  }
  root_ = nullptr;
  for (Run& run : runs) root_ = joined(std::move(root_), tree_of(std::move(run)));
}

std::size_t Runs::bytes() const { return root_->sums.bytes; }

std::int64_t Runs::keys_a_run(std::size_t bytes) const {
  const auto& all = root_->sums;
  const std::size_t fitting = std::max<std::size_t>(bytes / (all.bytes / all.runs), 1);
  return all.keys / static_cast<std::int64_t>(fitting);
}

}  // namespace quorate::storage
