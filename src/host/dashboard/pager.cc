#include "dashboard/pager.h"

#include <algorithm>

namespace quorate::dashboard {
namespace {

constexpr std::size_t work_of_a_page = 1U << 20U;  // in bytes
constexpr std::size_t work_of_a_key = 512;

}  // namespace

bool mentions(std::string_view text, std::string_view word) {
  const auto lower = [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; };
  return word.empty() || !std::ranges::search(text, word, {}, lower, lower).empty();
}

Bytes preview_of(std::string_view value) { return Bytes::copy(value.substr(0, 120)); }

Version version_of(std::string label, std::string_view value) {
  return {std::move(label), Bytes::copy(value.substr(0, 64U << 10U)), value.size()};
}

Pager::Pager(const Query& query, char separator)
    : query_(query),
      separator_(query.search.empty() ? separator : '\0'),
      from_(std::max(query.folder, query.from)) {}

bool Pager::wants() const { return !ended_ && page_.rows.size() < rows_of_a_page && spent_ < work_of_a_page; }

bool Pager::comes(std::string_view key, std::size_t bytes) {
  if (!wants() || key < from_) return false;
  spent_ += work_of_a_key + key.size() + bytes;
  ended_ = !key.starts_with(query_.folder);
  from_ = std::string(key) + '\0';
  return !ended_;
}

void Pager::pass(std::string_view key) {
  if (comes(key, 0)) page_.next_is_secret = true;
}

void Pager::skip_to(std::string_view key) {
  if (!wants()) return;
  spent_ += 16 * work_of_a_key;
  if (key <= from_) return;
  from_ = key;
  ended_ = !key.starts_with(query_.folder);
}

Row* Pager::take(std::string_view key, std::string_view value) {
  if (!comes(key, value.size())) return nullptr;
  page_.next_is_secret = false;
  const std::size_t cut = separator_ == '\0' ? key.npos : key.find(separator_, query_.folder.size());
  if (cut != key.npos) {
    page_.rows.push_back({.key = Bytes::copy(key.substr(0, cut + 1)), .item = false, .folder = true});
    from_ = std::string(key.substr(0, cut)) + static_cast<char>(separator_ + 1);
    return nullptr;
  }
  if (!mentions(key.substr(query_.folder.size()), query_.search) && !mentions(value, query_.search))
    return nullptr;
  return &page_.rows.emplace_back(Row{.key = Bytes::copy(key), .preview = preview_of(value)});
}

Page Pager::page() {
  if (!ended_) page_.next = from_;
  return std::move(page_);
}

}  // namespace quorate::dashboard
