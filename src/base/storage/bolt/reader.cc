#include "storage/bolt/reader.h"

#include <algorithm>
#include <optional>

namespace quorate::storage::bolt {

namespace {

constexpr int deepest = 64;
constexpr std::uint64_t most_pages = std::uint64_t{1} << 36U;

std::unexpected<std::string> bad_page(std::uint64_t number, const char* why) {
  return std::unexpected("page " + std::to_string(number) + " " + why);
}

std::optional<Meta> meta_at(File& file, std::uint64_t offset) {
  const auto bytes = file.read(offset, sizeof(PageHead) + sizeof(Meta));
  if (!bytes || bytes->size() < sizeof(PageHead) + sizeof(Meta)) return std::nullopt;
  const auto meta = read_at<Meta>(*bytes, sizeof(PageHead));
  const bool sound = meta.magic == magic && meta.version == version &&
                     meta.checksum == meta.expected_checksum() && std::has_single_bit(meta.page_bytes) &&
                     meta.page_bytes >= 1024 && meta.page_bytes <= 1U << 20U && meta.pages < most_pages;
  return sound ? std::optional(meta) : std::nullopt;
}

}  // namespace

// The second meta stands on the second page, whose place a damaged first one does not tell.
std::expected<Reader, std::string> Reader::open(File& file) {
  std::optional<Meta> newest = meta_at(file, 0);
  for (std::uint64_t size = 1024; size <= 1U << 20U; size *= 2) {
    const auto second = meta_at(file, size);
    if (second && second->page_bytes == size && (!newest || second->transaction > newest->transaction))
      newest = second;
  }
  if (!newest) return std::unexpected("it is no bbolt file, or its first pages are damaged");
  const auto size = file.size();
  if (!size) return std::unexpected(size.error().what);
  if (*size / newest->page_bytes < newest->pages) return std::unexpected("its end is missing");
  return Reader(file, *newest);
}

std::expected<std::string, std::string> Reader::page(std::uint64_t number) {
  if (number < 2 || number >= meta_.pages) return bad_page(number, "is not in the file");
  const auto head_bytes = file_->read(number * meta_.page_bytes, sizeof(PageHead));
  if (!head_bytes) return std::unexpected(head_bytes.error().what);
  if (head_bytes->size() < sizeof(PageHead)) return bad_page(number, "is cut off");
  const auto head = read_at<PageHead>(*head_bytes, 0);
  if (head.number != number || head.overflow >= meta_.pages - number)
    return bad_page(number, "is not what was written there");
  for (std::uint64_t i = 0; i <= head.overflow; ++i) {
    if (seen_[number + i]) return bad_page(number + i, "is in use twice");
    seen_[number + i] = true;
  }
  const std::size_t size = (std::size_t{head.overflow} + 1) * meta_.page_bytes;
  auto bytes = file_->read(number * meta_.page_bytes, size);
  if (!bytes) return std::unexpected(bytes.error().what);
  if (bytes->size() < size) return bad_page(number, "is cut off");
  return std::move(*bytes);
}

Reader::Done Reader::each(std::string_view page, const Element& take) {
  const auto head = read_at<PageHead>(page, 0);
  if (sizeof(PageHead) + head.count * sizeof(LeafElement) > page.size())
    return bad_page(head.number, "has more elements than room");
  for (std::size_t i = 0; i < head.count; ++i) {
    const std::size_t at = sizeof(PageHead) + i * sizeof(LeafElement);
    const auto element = read_at<LeafElement>(page, at);
    const std::uint64_t key_at = std::uint64_t{at} + element.position;
    if (key_at + element.key_bytes + element.value_bytes > page.size())
      return bad_page(head.number, "has an element that is not within it");
    if (auto done = take(element, page.substr(key_at, element.key_bytes),
                         page.substr(key_at + element.key_bytes, element.value_bytes));
        !done)
      return done;
  }
  return {};
}

Reader::Done Reader::walk(std::uint64_t number, int depth, const Element& take) {
  if (depth > deepest) return bad_page(number, "is deeper than a tree can be");
  const auto bytes = page(number);
  if (!bytes) return std::unexpected(bytes.error());
  const auto head = read_at<PageHead>(*bytes, 0);
  if (head.kind == Kind::leaf) return each(*bytes, take);
  if (head.kind != Kind::branch) return bad_page(number, "is no part of a tree");
  if (sizeof(PageHead) + head.count * sizeof(BranchElement) > bytes->size())
    return bad_page(number, "has more elements than room");
  for (std::size_t i = 0; i < head.count; ++i) {
    const auto child = read_at<BranchElement>(*bytes, sizeof(PageHead) + i * sizeof(BranchElement));
    if (auto done = walk(child.page, depth + 1, take); !done) return done;
  }
  return {};
}

// Buckets within buckets, which etcd has none of, are passed over.
Reader::Done Reader::read(const Visit& visit, const Enter& enter) {
  seen_.assign(seen_.size(), false);
  return walk(meta_.root.root, 0,
              [&](const LeafElement& element, std::string_view name, std::string_view value) {
                if ((element.flags & is_bucket) == 0 || value.size() < sizeof(BucketHead)) return Done();
                if (enter && !enter(name)) return Done();
                const Element pair = [&](const LeafElement& of, std::string_view key, std::string_view its) {
                  return (of.flags & is_bucket) == 0 ? visit(name, key, its) : Done();
                };
                const auto head = read_at<BucketHead>(value, 0);
                if (head.root != 0) return walk(head.root, 0, pair);
                const std::string_view within = value.substr(sizeof(BucketHead));
                return within.size() < sizeof(PageHead) ? Done() : each(within, pair);
              });
}

}  // namespace quorate::storage::bolt
