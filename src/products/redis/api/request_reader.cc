#include "redis/api/request_reader.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <utility>

namespace quorate::api::redis {
namespace {

constexpr std::string_view typed_blanks = " \t\r\n\v\f";
constexpr std::size_t kept_capacity = 4096;

// Takes what follows a backslash between double quotes.
char take_escaped(std::string_view& line) {
  const char c = line[0];
  unsigned char byte = 0;
  if (c == 'x' && line.size() >= 3 &&
      std::from_chars(line.data() + 1, line.data() + 3, byte, 16).ptr == line.data() + 3) {
    line.remove_prefix(3);
    return static_cast<char>(byte);
  }
  line.remove_prefix(1);
  const std::size_t at = std::string_view("nrtba").find(c);
  return at == std::string_view::npos ? c : "\n\r\t\b\a"[at];
}

// Nothing: a quote is not closed, or the word goes on behind it.
std::optional<std::string> take_typed_word(std::string_view& line) {
  std::string word;
  char quote = 0;
  while (!line.empty()) {
    const char c = line[0];
    line.remove_prefix(1);
    if (quote == 0 && typed_blanks.contains(c)) break;
    if (quote == 0 && (c == '"' || c == '\'')) {
      quote = c;
    } else if (quote != 0 && c == quote) {
      if (!line.empty() && !typed_blanks.contains(line[0])) return std::nullopt;
      return word;
    } else if (c == '\\' && !line.empty() && (quote == '"' || (quote == '\'' && line[0] == '\''))) {
      word += take_escaped(line);
    } else {
      word += c;
    }
  }
  if (quote != 0) return std::nullopt;
  return word;
}

}  // namespace

RequestReader::Read RequestReader::read(std::string_view& input, std::size_t most) {
  release();
  Read found = error_.empty() ? Read::more : Read::broken;
  while (found == Read::more && !input.empty())
    found = bytes_left_ != 0 ? read_bulk(input) : read_line(input, most);
  return found;
}

void RequestReader::release() {
  if (words_.empty()) return;
  words_.clear();
  packed_.clear();
  if (packed_.capacity() <= kept_capacity) return;
  packed_.shrink_to_fit();
  words_.shrink_to_fit();
}

RequestReader::Read RequestReader::read_line(std::string_view& input, std::size_t most) {
  const std::size_t end = input.find('\n');
  std::string_view line = input.substr(0, end);
  if (line_.size() + line.size() > longest_line) return broken("too big inline request");
  input.remove_prefix(end == std::string_view::npos ? input.size() : end + 1);
  if (end == std::string_view::npos) {
    line_ += line;
    return Read::more;
  }
  std::string joined;
  if (!line_.empty()) {
    joined.swap(line_);
    line = joined.append(line);
  }
  if (line.ends_with('\r')) line.remove_suffix(1);
  if (words_left_ != 0) return begin_bulk(line, most);
  return line.starts_with('*') ? begin_array(line) : read_typed(line, most);
}

RequestReader::Read RequestReader::begin_array(std::string_view line) {
  const auto count = models::redis::integer_of(line.substr(1));
  if (!count || *count > INT32_MAX) return broken("invalid multibulk length");
  words_left_ = std::max<std::int64_t>(*count, 0);
  size_ = line.size() + 2;
  return Read::more;
}

RequestReader::Read RequestReader::begin_bulk(std::string_view line, std::size_t most) {
  if (!line.starts_with('$')) return broken("expected '$', got '" + std::string(line.substr(0, 1)) + "'");
  const auto length = models::redis::integer_of(line.substr(1));
  if (!length || *length < 0 || *length > longest_bulk) return broken("invalid bulk length");
  bytes_left_ = static_cast<std::size_t>(*length) + 2;
  size_ += line.size() + 2 + bytes_left_;
  skipping_ = skipping_ || size_ > most;
  if (skipping_) {
    std::string().swap(packed_);
  } else {
    models::redis::pack_length(packed_, bytes_left_ - 2);
  }
  return Read::more;
}

// As in Redis, the two bytes behind the string are not looked at.
RequestReader::Read RequestReader::read_bulk(std::string_view& input) {
  const std::size_t taken = std::min(bytes_left_, input.size());
  if (!skipping_ && bytes_left_ > 2) packed_ += input.substr(0, std::min(taken, bytes_left_ - 2));
  input.remove_prefix(taken);
  bytes_left_ -= taken;
  return bytes_left_ == 0 && --words_left_ == 0 ? finish() : Read::more;
}

RequestReader::Read RequestReader::read_typed(std::string_view line, std::size_t most) {
  if (line.size() > most) return Read::too_large;
  for (;;) {
    line.remove_prefix(std::min(line.size(), line.find_first_not_of(typed_blanks)));
    if (line.empty()) return packed_.empty() ? Read::more : finish();
    const auto word = take_typed_word(line);
    if (!word) return broken("unbalanced quotes in request");
    models::redis::pack(packed_, *word);
  }
}

RequestReader::Read RequestReader::finish() {
  if (std::exchange(skipping_, false)) return Read::too_large;
  models::redis::unpack(packed_, words_);
  return Read::command;
}

RequestReader::Read RequestReader::broken(std::string why) {
  error_ = std::move(why);
  return Read::broken;
}

}  // namespace quorate::api::redis
