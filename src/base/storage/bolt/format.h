// The file format of bbolt (go.etcd.io/bbolt, version 2), in which etcd keeps its state and its snapshots: a
// tree of pages for each bucket, and the buckets themselves in one. All numbers are little endian.
//
//   pages 0, 1   meta: where everything begins; the newer one whose checksum fits counts
//   page 2 ...   leaves (keys, values), branches (first keys, pages), the list of free pages; one that is
//   larger
//                than a page goes on in those behind it
#pragma once

#include <bit>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

namespace quorate::storage::bolt {

static_assert(std::endian::native == std::endian::little);

inline constexpr std::size_t page_bytes = 4096;  // of the files written here; those read tell theirs
inline constexpr std::uint32_t magic = 0xED0CDAED;
inline constexpr std::uint32_t version = 2;

enum class Kind : std::uint16_t { branch = 1, leaf = 2, meta = 4, free_list = 16 };
inline constexpr std::uint32_t is_bucket = 1;  // flag of a leaf's element

struct PageHead {
  std::uint64_t number = 0;
  Kind kind{};
  std::uint16_t count = 0;     // of elements
  std::uint32_t overflow = 0;  // so many pages more
};
// Positions are counted from the element itself: there its key begins, and behind it the value.
struct LeafElement {
  std::uint32_t flags = 0;
  std::uint32_t position = 0;
  std::uint32_t key_bytes = 0;
  std::uint32_t value_bytes = 0;
};
struct BranchElement {
  std::uint32_t position = 0;
  std::uint32_t key_bytes = 0;
  std::uint64_t page = 0;
};
struct BucketHead {        // the value of a bucket's element
  std::uint64_t root = 0;  // 0: its one page stands behind this
  std::uint64_t sequence = 0;
};
struct Meta {
  std::uint32_t magic = bolt::magic;
  std::uint32_t version = bolt::version;
  std::uint32_t page_bytes = bolt::page_bytes;
  std::uint32_t flags = 0;
  BucketHead root{};
  std::uint64_t free_list = 0;
  std::uint64_t pages = 0;  // in use, or free: the file has no more
  std::uint64_t transaction = 0;
  std::uint64_t checksum = 0;

  [[nodiscard]] std::uint64_t expected_checksum() const {  // FNV-1a of all in front of it
    const auto* byte = reinterpret_cast<const unsigned char*>(this);
    std::uint64_t hash = 0xcbf29ce484222325U;
    for (std::size_t i = 0; i < sizeof(Meta) - sizeof(checksum); ++i)
      hash = (hash ^ byte[i]) * 0x100000001b3U;
    return hash;
  }
};
static_assert(sizeof(PageHead) == 16 && sizeof(LeafElement) == 16 && sizeof(BranchElement) == 16 &&
              sizeof(BucketHead) == 16 && sizeof(Meta) == 64);

template <class T>
void append(std::string& out, const T& part) {
  out.append(reinterpret_cast<const char*>(&part), sizeof part);
}
template <class T>
[[nodiscard]] T read_at(std::string_view from, std::size_t at) {  // at + sizeof(T) <= from.size()
  T part;
  std::memcpy(&part, from.data() + at, sizeof part);
  return part;
}

}  // namespace quorate::storage::bolt
