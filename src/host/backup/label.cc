#include "backup/label.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <ctime>
#include <map>

#include "storage/backup.h"
#include "storage/seal.h"

namespace quorate::backup {
namespace {

constexpr std::string_view label_magic = "QUORATE-LABEL-1\n";
constexpr std::size_t label_page_bytes = 4096;
constexpr std::size_t longest_field = 256;

// Fields are printed on terminals and separated by line ends.
std::string printable_field(std::string_view value) {
  std::string text(value.substr(0, longest_field));
  std::ranges::replace_if(text, [](unsigned char c) { return c < ' ' || c == 0x7f; }, '?');
  return text;
}

template <class Number>
bool parse_number(const std::string& text, Number& number) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size();
}

// Unknown fields are skipped, so that a later release can add some.
std::optional<Label> decode_label(std::string_view text) {
  std::map<std::string, std::string> fields;
  while (!text.empty()) {
    const std::size_t end = text.find('\n');
    const std::size_t equals = text.find('=');
    if (end == std::string_view::npos || equals > end) return std::nullopt;
    fields[std::string(text.substr(0, equals))] = printable_field(text.substr(equals + 1, end - equals - 1));
    text.remove_prefix(end + 1);
  }
  Label label{.keyspace = fields["keyspace"], .model = fields["model"], .protocol = fields["protocol"]};
  const std::string& behind = fields["may_be_behind"];
  label.may_be_behind = behind == "true";
  const bool complete = !label.model.empty() && (label.may_be_behind || behind == "false") &&
                        parse_number(fields["cluster"], label.cluster.value) &&
                        parse_number(fields["position"], label.position) &&
                        parse_number(fields["time"], label.time);
  return complete ? std::optional(label) : std::nullopt;
}

}  // namespace

std::int64_t unix_seconds() {
  return std::chrono::system_clock::now().time_since_epoch() / std::chrono::seconds(1);
}

std::string utc_text(std::int64_t seconds) {
  const auto time = static_cast<std::time_t>(seconds);
  std::tm parts{};
  if (gmtime_r(&time, &parts) == nullptr) return std::to_string(seconds);
  std::array<char, 48> text{};
  return {text.data(), std::strftime(text.data(), text.size(), "%Y-%m-%dT%H:%M:%SZ", &parts)};
}

std::string encode(const Label& label) {
  std::string text(label_magic);
  const auto add = [&text](const char* name, std::string_view value) {
    text.append(name).append("=").append(printable_field(value)).append("\n");
  };
  add("keyspace", label.keyspace);
  add("model", label.model);
  add("protocol", label.protocol);
  add("cluster", std::to_string(label.cluster.value));
  add("position", std::to_string(label.position));
  add("time", std::to_string(label.time));
  add("may_be_behind", label.may_be_behind ? "true" : "false");
  text.resize(label_bytes);
  return text;
}

std::string label_page(const Label& label, std::string_view row_count) {
  std::string page = encode(label);
  page.resize(label_page_bytes - row_count.size());
  return page.append(row_count);
}

std::expected<std::optional<Label>, std::string> read_label(storage::File& file) {
  const auto size = file.size();
  if (!size) return std::unexpected(size.error().what);
  if (*size < label_page_bytes + storage::seal_bytes) return std::nullopt;
  const auto place = storage::is_backup(file) ? file.read(*size - storage::seal_bytes - label_page_bytes,
                                                          label_page_bytes - row_count_bytes)
                                              : file.read(label_offset, label_bytes);
  if (!place) return std::unexpected(place.error().what);
  // A stored value in a file without a label may imitate the text. It can not imitate the zeroes that follow,
  // because the end mark of the rows lies among them.
  const std::size_t end = place->find('\0');
  if (!place->starts_with(label_magic) || end >= label_bytes ||
      place->find_first_not_of('\0', end) != std::string::npos)
    return std::nullopt;
  auto label = decode_label(std::string_view(*place).substr(label_magic.size(), end - label_magic.size()));
  if (!label) return std::unexpected("its label is damaged");
  return label;
}

}  // namespace quorate::backup
