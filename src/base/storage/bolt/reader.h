// Reads a bbolt file, such as etcd's snapshots and its member/snap/db. Whatever is in it: nothing outside of
// the file is looked at, and no page twice.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "storage/bolt/format.h"
#include "storage/disk.h"

namespace quorate::storage::bolt {

class Reader {
 public:
  // `file` must outlive it. The error says what is wrong with the file.
  static std::expected<Reader, std::string> open(File& file);

  // All pairs, by bucket, in the order of names and keys. An error of `visit` ends it.
  using Done = std::expected<void, std::string>;
  using Visit = std::function<Done(std::string_view bucket, std::string_view key, std::string_view value)>;
  using Enter = std::function<bool(std::string_view bucket)>;  // whether its pairs are wanted
  [[nodiscard]] Done read(const Visit& visit, const Enter& enter = {});
  [[nodiscard]] const Meta& head() const { return meta_; }

 private:
  Reader(File& file, Meta meta) : file_(&file), meta_(meta), seen_(meta.pages) {}
  using Element =
      std::function<Done(const LeafElement& element, std::string_view key, std::string_view value)>;
  [[nodiscard]] std::expected<std::string, std::string> page(std::uint64_t number);
  Done walk(std::uint64_t number, int depth, const Element& take);
  static Done each(std::string_view page, const Element& take);

  File* file_;
  Meta meta_;
  std::vector<bool> seen_;
};

}  // namespace quorate::storage::bolt
