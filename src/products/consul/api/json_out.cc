#include "consul/api/json_out.h"

#include <fmt/format.h>

#include "consul/api/filter.h"
#include "core/utf8.h"

namespace quorate::api::consul {

void Json::separate() {
  if (out_.empty()) return;
  const char last = out_.back();
  if (last != '[' && last != '{' && last != ':' && last != ',') out_.push_back(',');
}

Json& Json::open(char bracket) {
  separate();
  return close(bracket);
}

Json& Json::close(char bracket) {
  out_.push_back(bracket);
  return *this;
}

Json& Json::key(std::string_view name) { return value(name).close(':'); }

Json& Json::raw(std::string_view json) {
  separate();
  out_.append(json);
  return *this;
}

Json& Json::value(std::string_view text) {
  open('"');
  const char* done = text.begin();  // what lies before is written
  for (const char* at = done; at != text.end();) {
    const auto c = static_cast<unsigned char>(*at);
    const bool plain = c >= ' ' && c < 0x80 && c != '"' && c != '\\' && c != '<' && c != '>' && c != '&';
    if (const std::size_t length = plain ? 1 : c < 0x80 ? 0 : utf8_length({at, text.end()}); length != 0) {
      at += length;
      continue;
    }
    out_.append(done, at);
    done = ++at;
    if (c == '"' || c == '\\' || c == '\n') {
      out_.append({'\\', c == '\n' ? 'n' : static_cast<char>(c)});
    } else {
      out_.append(fmt::format("\\u{:04x}", c < 0x80 ? unsigned{c} : 0xfffdU));
    }
  }
  out_.append(done, text.end());
  return close('"');
}

Json& Json::value(const model::Names& names) {
  open('[');
  for (const std::string& name : names) value(name);
  return close(']');
}

Json& Json::value(const model::Meta& meta) {
  open('{');
  for (const auto& [name, text] : meta) field(name, text);
  return close('}');
}

bool Json::keep(const Filter& filter, std::size_t before, std::size_t begin) {
  if (filter.passes(std::string_view(out_).substr(begin))) return true;
  out_.resize(before);
  return false;
}

std::string indented(std::string_view json) {
  std::string out;
  std::size_t depth = 0;
  const auto line = [&] { out.append("\n").append(4 * depth, ' '); };
  bool in_text = false;
  for (std::size_t i = 0; i < json.size(); ++i) {
    const char c = json[i];
    const std::string_view two = json.substr(i, 2);
    if (in_text ? c == '\\' : two == "[]" || two == "{}") {
      out.append(two);
      ++i;
      continue;
    }
    if (c == '"') in_text = !in_text;
    if (!in_text && (c == ']' || c == '}')) --depth, line();
    out.push_back(c);
    if (in_text) continue;
    if (c == '[' || c == '{') ++depth;
    if (c == '[' || c == '{' || c == ',') line();
    if (c == ':') out.push_back(' ');
  }
  return out + "\n";
}

}  // namespace quorate::api::consul
