#include "storage/small_state.h"

#include <algorithm>
#include <utility>

#include "storage/crc32c.h"
#include "storage/posix_disk.h"

namespace quorate::storage {
namespace {

constexpr std::string_view small_magic = "QUORASML";
constexpr std::uint32_t small_version = 1;
constexpr std::size_t small_crc_at = 8;
constexpr std::size_t small_version_at = 12;  // the checksum covers all from here on
constexpr std::size_t small_length_at = 16;
constexpr std::uint64_t longest_small_file = 16U << 20U;  // far more than is ever written

std::uint32_t word_at(std::string_view text, std::size_t at) {
  std::uint32_t word = 0;
  for (std::size_t i = 0; i < 4; ++i)
    word |= std::uint32_t{static_cast<unsigned char>(text[at + i])} << (8 * i);
  return word;
}

void set_word(std::string& text, std::size_t at, std::size_t word) {
  for (std::size_t i = 0; i < 4; ++i) text[at + i] = static_cast<char>(word >> (8 * i));
}

std::unexpected<IoError> damaged_state(const std::string& path, const char* why) {
  return std::unexpected(IoError{IoErrorKind::corrupt, "open " + path + ": the state is damaged: " + why});
}

}  // namespace

class SmallState::Walker final : public Cursor {
 public:
  Walker(Shared state, Table table) : state_(std::move(state)), rows_(state_->rows(table)) {}

  void seek(std::string_view wanted) override { at_ = state_->first_from(rows_, wanted); }
  void seek_last(std::string_view wanted) override {
    at_ = state_->first_from(rows_, wanted);
    if (!valid() || key() != wanted) prev();
  }
  void next() override { ++at_; }
  void prev() override { at_ = at_ == 0 ? rows_.size() : at_ - 1; }
  [[nodiscard]] bool valid() const override { return at_ < rows_.size(); }
  [[nodiscard]] std::string_view key() const override { return state_->key_at(rows_[at_]); }
  [[nodiscard]] std::string_view value() const override { return state_->value_at(rows_[at_]); }

 private:
  Shared state_;
  Offsets rows_;
  std::size_t at_ = rows_.size();
};

SmallState::Shared SmallState::empty() { return sealed(std::string(header_bytes, '\0')); }

// Fills in the header.
SmallState::Shared SmallState::sealed(std::string file) {
  small_magic.copy(file.data(), small_magic.size());
  set_word(file, small_version_at, small_version);
  set_word(file, small_length_at, file.size());
  set_word(file, small_crc_at, crc32c(std::string_view(file).substr(small_version_at)));
  auto state = std::make_shared<SmallState>();
  state->file_ = Bytes::copy(file);  // the string has room to spare
  (void)state->index();
  return state;
}

IoResult<SmallState::Shared> SmallState::read(const std::string& path) {
  const auto file = open_to_read(path);
  if (!file) return std::unexpected(file.error());
  const auto size = (*file)->size();
  if (!size) return std::unexpected(size.error());
  if (*size > longest_small_file) return damaged_state(path, "the file is too long");
  auto content = (*file)->read(0, *size);
  if (!content) return std::unexpected(content.error());
  return parse(Bytes::adopt(std::move(*content)), path);
}

IoResult<SmallState::Shared> SmallState::parse(Bytes file, const std::string& path) {
  const std::string_view text = file.view();
  if (text.size() < header_bytes || !text.starts_with(small_magic))
    return damaged_state(path, "the file has no header");
  if (word_at(text, small_length_at) != text.size())
    return damaged_state(path, "the file is not as long as its header says");
  if (word_at(text, small_crc_at) != crc32c(text.substr(small_version_at)))
    return damaged_state(path, "the checksum is wrong");
  if (const auto version = word_at(text, small_version_at); version != small_version) {
    return std::unexpected(IoError{IoErrorKind::failed, "open " + path + ": the file has format version " +
                                                            std::to_string(version) +
                                                            ", which this release can not read"});
  }
  auto state = std::make_shared<SmallState>();
  state->file_ = std::move(file);
  if (!state->index()) return damaged_state(path, "its rows are cut or out of order");
  return state;
}

bool SmallState::index() {
  const std::string_view text = file();
  for (std::size_t at = header_bytes; at < text.size();) {
    if (text.size() - at < row_header_bytes || static_cast<unsigned char>(text[at]) >= table_count)
      return false;
    const std::uint64_t size =
        std::uint64_t{row_header_bytes} + word_at(text, at + 1) + word_at(text, at + 5);
    if (size > text.size() - at) return false;
    const auto offset = static_cast<std::uint32_t>(at);
    const auto name = [&](std::uint32_t of) { return std::pair(text[of], key_at(of)); };
    if (!offsets_.empty() && name(offsets_.back()) >= name(offset)) return false;
    offsets_.push_back(offset);
    at += size;
  }
  offsets_.shrink_to_fit();
  return true;
}

std::string_view SmallState::key_at(std::uint32_t offset) const {
  return file().substr(offset + row_header_bytes, word_at(file(), offset + 1));
}

std::string_view SmallState::value_at(std::uint32_t offset) const {
  return file().substr(offset + row_header_bytes + word_at(file(), offset + 1), word_at(file(), offset + 5));
}

SmallState::Offsets SmallState::rows(Table table) const {
  const auto table_at = [this](std::uint32_t offset) { return static_cast<Table>(file()[offset]); };
  const auto found = std::ranges::equal_range(offsets_, table, {}, table_at);
  return {found.begin(), found.end()};
}

std::size_t SmallState::first_from(Offsets among, std::string_view key) const {
  const auto found =
      std::ranges::lower_bound(among, key, {}, [this](std::uint32_t at) { return key_at(at); });
  return static_cast<std::size_t>(found - among.begin());
}

bool SmallState::get(Table table, std::string_view key, std::string& value) const {
  const Offsets among = rows(table);
  const std::size_t at = first_from(among, key);
  if (at == among.size() || key_at(among[at]) != key) return false;
  value.assign(value_at(among[at]));
  return true;
}

std::unique_ptr<Cursor> SmallState::cursor(Table table) const {
  return std::make_unique<Walker>(shared_from_this(), table);
}

SmallState::Shared SmallState::with(std::span<const std::shared_ptr<const Memtable>> changes,
                                    std::uint64_t most_bytes) const {
  std::string out(header_bytes, '\0');
  const auto add = [&](Table table, std::string_view key, std::string_view value) {
    const std::size_t at = out.size();
    if (at + row_header_bytes + key.size() + value.size() > most_bytes) return false;
    out.append(row_header_bytes, static_cast<char>(table));
    set_word(out, at + 1, key.size());
    set_word(out, at + 5, value.size());
    out.append(key).append(value);
    return true;
  };
  for (std::size_t i = 0; i < table_count; ++i) {
    const auto table = static_cast<Table>(i);
    Offsets old = rows(table);
    for (const auto* row : newest_rows(changes, table)) {
      for (; !old.empty() && key_at(old.front()) <= row->key; old = old.subspan(1)) {
        const std::string_view key = key_at(old.front());
        if (key != row->key && !add(table, key, value_at(old.front()))) return nullptr;
      }
      if (!row->erased && !add(table, row->key, row->value.view())) return nullptr;
    }
    for (const std::uint32_t offset : old) {
      if (!add(table, key_at(offset), value_at(offset))) return nullptr;
    }
  }
  return sealed(std::move(out));
}

std::shared_ptr<const Memtable> SmallState::as_memtable() const {
  auto memtable = std::make_shared<Memtable>();
  for (const std::uint32_t offset : offsets_)
    memtable->put(static_cast<Table>(file()[offset]), key_at(offset), Bytes::copy(value_at(offset)));
  memtable->freeze();
  return memtable;
}

}  // namespace quorate::storage
