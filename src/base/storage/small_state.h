// All rows of a small state, which never change: the bytes of its file, and where each row begins in them.
// docs/design/formats.md describes the file.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/bytes.h"
#include "storage/engine.h"
#include "storage/memtable.h"

namespace quorate::storage {

class SmallState final : public Reader, public std::enable_shared_from_this<SmallState> {
 public:
  using Shared = std::shared_ptr<const SmallState>;

  static constexpr std::size_t header_bytes = 20;
  static constexpr std::size_t row_header_bytes = 9;

  [[nodiscard]] static Shared empty();
  [[nodiscard]] static IoResult<Shared> read(const std::string& path);
  // `corrupt` unless `file` is whole. Errors name `path`.
  [[nodiscard]] static IoResult<Shared> parse(Bytes file, const std::string& path);

  // These rows with the changes (oldest first) on top. Null if its file would be longer than `most_bytes`.
  [[nodiscard]] Shared with(std::span<const std::shared_ptr<const Memtable>> changes,
                            std::uint64_t most_bytes) const;
  [[nodiscard]] std::shared_ptr<const Memtable> as_memtable() const;
  [[nodiscard]] std::string_view file() const { return file_.view(); }

  bool get(Table table, std::string_view key, std::string& value) const override;
  [[nodiscard]] std::unique_ptr<Cursor> cursor(Table table) const override;  // keeps the state

 private:
  class Walker;
  using Offsets = std::span<const std::uint32_t>;

  [[nodiscard]] static Shared sealed(std::string file);
  [[nodiscard]] bool index();  // false if the rows are cut or out of order
  [[nodiscard]] Offsets rows(Table table) const;
  [[nodiscard]] std::size_t first_from(Offsets among, std::string_view key) const;
  [[nodiscard]] std::string_view key_at(std::uint32_t offset) const;
  [[nodiscard]] std::string_view value_at(std::uint32_t offset) const;

  Bytes file_;
  std::vector<std::uint32_t> offsets_;
};

}  // namespace quorate::storage
