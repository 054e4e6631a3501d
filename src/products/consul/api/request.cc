#include "consul/api/request.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "consul/api/text.h"

namespace quorate::api::consul {
namespace {

std::string unescaped(std::string_view text, bool in_query) {
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    unsigned char byte = in_query && text[i] == '+' ? ' ' : static_cast<unsigned char>(text[i]);
    if (byte == '%') {
      const std::string_view digits = text.substr(i + 1, 2);
      if (digits.size() != 2 || std::from_chars(digits.begin(), digits.end(), byte, 16).ptr != digits.end())
        fail(400, "A '%' in the URL is not followed by two hexadecimal digits");
      i += 2;
    }
    out.push_back(static_cast<char>(byte));
  }
  return out;
}

}  // namespace

void fail(int status, std::string words) {
  throw Reply{.status = status, .body = Bytes::adopt(std::move(words))};
}

void require(bool allowed) {
  if (!allowed) fail(403, "Permission denied");
}

Request Request::of(std::string_view method, std::string_view target) {
  const std::size_t mark = std::min(target.find('?'), target.size());
  Request request{std::string(method), unescaped(target.substr(0, mark), false), {}};
  for (std::size_t at = mark + 1, end = 0; at < target.size(); at = end + 1) {
    end = std::min(target.find('&', at), target.size());
    const std::string_view pair = target.substr(at, end - at);
    const std::size_t equals = pair.find('=');
    request.parameters.emplace_back(unescaped(pair.substr(0, equals), true),
                                    equals == pair.npos ? "" : unescaped(pair.substr(equals + 1), true));
  }
  return request;
}

bool Request::has(std::string_view name) const {
  return std::ranges::any_of(parameters, [name](const auto& each) { return each.first == name; });
}

std::string_view Request::get(std::string_view name) const {
  for (const auto& [key, value] : parameters) {
    if (key == name) return value;
  }
  return {};
}

model::Names Request::all(std::string_view name) const {
  model::Names values;
  for (const auto& [key, value] : parameters) {
    if (key == name) values.push_back(value);
  }
  return values;
}

bool Request::flag(std::string_view name) const {
  if (get(name).empty()) return has(name);
  const auto value = flag_in(get(name));
  if (!value) fail(400, fmt::format("Invalid value for ?{}", name));
  return *value;
}

const std::string& Request::named(const char* what) const {
  if (subject.empty()) fail(400, fmt::format("Missing {}", what));
  return subject;
}

Reply json_reply(std::string text, int status) {
  return {.status = status, .body = Bytes::adopt(std::move(text)), .type = Reply::json};
}

Reply empty_reply(const model::Result&) { return {}; }
Reply truth_reply(const model::Result& result) { return json_reply(result.done ? "true" : "false"); }

}  // namespace quorate::api::consul
