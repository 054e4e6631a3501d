// Makes one page of ordered keys: with folders, or with those that a search finds. Its work is bounded,
// however few keys are found.
//
//   while (pager.wants()) { if (there is no key from pager.from() on) pager.end(); else pager.take(that key)
//   }
#pragma once

#include <string>
#include <string_view>

#include "dashboard/subject.h"

namespace quorate::dashboard {

inline constexpr std::size_t rows_of_a_page = 50;

[[nodiscard]] bool mentions(std::string_view text, std::string_view word);  // in any case of ASCII letters
[[nodiscard]] Bytes preview_of(std::string_view value);
[[nodiscard]] Version version_of(std::string label, std::string_view value);

class Pager {
 public:
  Pager(const Query& query, char separator);  // 0: there are no folders

  [[nodiscard]] bool wants() const;
  [[nodiscard]] const std::string& from() const { return from_; }

  // Keys come in order, and one before from() is passed over. Gives the row if the key has got one of its
  // own.
  Row* take(std::string_view key, std::string_view value);
  void pass(std::string_view key);     // which the viewer may not see
  void skip_to(std::string_view key);  // there is none before it
  void end() { ended_ = true; }

  [[nodiscard]] Page page();

 private:
  [[nodiscard]] bool comes(std::string_view key, std::size_t bytes);

  const Query& query_;
  char separator_;
  std::string from_;
  Page page_;
  std::size_t spent_ = 0;
  bool ended_ = false;
};

}  // namespace quorate::dashboard
