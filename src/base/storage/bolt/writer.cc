#include "storage/bolt/writer.h"

#include <span>
#include <utility>

namespace quorate::storage::bolt {

namespace {

constexpr std::size_t least_elements = 2;

}  // namespace

Writer::Writer(Sink sink, const Plan* plan) : sink_(std::move(sink)) { write_head(plan); }

// Two metas, as bbolt keeps them, and an empty list of free pages.
void Writer::write_head(const Plan* plan) {
  for (std::uint64_t number = 0; number < 2; ++number) {
    Meta told;
    told.root.root = plan != nullptr ? plan->root : 0;
    told.free_list = 2;
    told.pages = plan != nullptr ? plan->pages : 0;
    told.transaction = number;
    told.checksum = told.expected_checksum();
    std::string page;
    append(page, PageHead{number, Kind::meta, 0, 0});
    append(page, told);
    page.resize(page_bytes);
    sink_(page);
  }
  std::string page;
  append(page, PageHead{2, Kind::free_list, 0, 0});
  page.resize(page_bytes);
  sink_(page);
  next_page_ = 3;
}

void Writer::bucket(std::string_view name) {
  close_bucket();
  name_ = name;
  open_ = true;
}

void Writer::put(std::string_view key, std::string_view value) { add(pairs_, 0, {}, key, value); }

// A full page is held back until enough has come for the page behind it.
void Writer::add(Tree& tree, std::size_t height, Element element, std::string_view key,
                 std::string_view value) {
  if (tree.size() == height) tree.emplace_back();
  Level& level = tree[height];
  element.key_bytes = static_cast<std::uint32_t>(key.size());
  element.value_bytes = static_cast<std::uint32_t>(value.size());
  level.elements.push_back(element);
  level.bytes.append(key).append(value);
  const std::size_t count = level.elements.size();
  const std::size_t size = sizeof(PageHead) + count * sizeof(LeafElement) + level.bytes.size();
  if (count <= least_elements || size <= page_bytes) level.fitting = count;
  if (count == level.fitting + least_elements) spill(tree, height, level.fitting);
}

// Writes the first elements of a level as a page, and enters that page in the level above.
void Writer::spill(Tree& tree, std::size_t height, std::size_t count) {
  Level& level = tree[height];
  const std::string first = level.bytes.substr(0, level.elements.front().key_bytes);
  const std::uint64_t page = write_page(level, count, height == 0 ? Kind::leaf : Kind::branch);
  add(tree, height + 1, {.below = page}, first, {});
}

std::uint64_t Writer::write_page(Level& level, std::size_t count, Kind kind) {
  std::string heads;
  std::size_t bytes = 0;
  for (const Element& each : std::span(level.elements).first(count)) {
    const auto position = static_cast<std::uint32_t>(count * sizeof(LeafElement) - heads.size() + bytes);
    if (kind == Kind::leaf) {
      append(heads, LeafElement{each.flags, position, each.key_bytes, each.value_bytes});
    } else {
      append(heads, BranchElement{position, each.key_bytes, each.below});
    }
    bytes += std::size_t{each.key_bytes} + each.value_bytes;
  }
  const std::size_t pages = (sizeof(PageHead) + heads.size() + bytes + page_bytes - 1) / page_bytes;
  const std::uint64_t number = next_page_;
  next_page_ += pages;
  std::string page;
  page.reserve(pages * page_bytes);
  append(page,
         PageHead{number, kind, static_cast<std::uint16_t>(count), static_cast<std::uint32_t>(pages - 1)});
  page.append(heads).append(level.bytes, 0, bytes);
  page.resize(pages * page_bytes);
  sink_(page);
  level.elements.erase(level.elements.begin(), level.elements.begin() + static_cast<std::ptrdiff_t>(count));
  level.bytes.erase(0, bytes);
  level.fitting = level.elements.size();
  level.wrote = true;
  return number;
}

// What is left of each level, from below. The root is the first page that has all others under it.
std::uint64_t Writer::close(Tree& tree) {
  if (tree.empty()) tree.emplace_back();
  std::size_t height = 0;
  for (;; ++height) {
    const std::size_t count = tree[height].elements.size();
    if (count > tree[height].fitting && count >= 2 * least_elements)
      spill(tree, height, count - least_elements);
    if (!tree[height].wrote) break;
    spill(tree, height, tree[height].elements.size());
  }
  const std::uint64_t root =
      write_page(tree[height], tree[height].elements.size(), height == 0 ? Kind::leaf : Kind::branch);
  tree.clear();
  return root;
}

void Writer::close_bucket() {
  if (!std::exchange(open_, false)) return;
  std::string head;
  append(head, BucketHead{close(pairs_), 0});
  add(buckets_, 0, {.flags = is_bucket}, name_, head);
}

Plan Writer::finish() {
  close_bucket();
  const std::uint64_t root = close(buckets_);
  return {root, next_page_};
}

}  // namespace quorate::storage::bolt
