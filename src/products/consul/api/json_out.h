// Writes JSON as Go does: bytes that are no UTF-8 become U+FFFD, and '<', '>' and '&' are escaped.
#pragma once

#include <concepts>
#include <cstdint>
#include <string>
#include <string_view>

#include "consul/api/request.h"

namespace quorate::api::consul {

class Filter;

class Json {
 public:
  Json& open(char bracket);
  Json& close(char bracket);
  Json& key(std::string_view name);
  Json& raw(std::string_view json);

  Json& value(std::string_view text);
  Json& value(const char* text) { return value(std::string_view(text)); }
  Json& value(const std::string& text) { return value(std::string_view(text)); }
  Json& value(bool flag) { return raw(flag ? "true" : "false"); }
  Json& value(std::integral auto number) { return raw(std::to_string(number)); }
  Json& value(const model::Names& names);
  Json& value(const model::Meta& meta);

  template <class T>
  Json& field(std::string_view name, const T& of) {
    return key(name).value(of);
  }
  template <class T>
  Json& field_or_null(std::string_view name, const T& of) {  // as Go writes an empty list or map
    return of.empty() ? key(name).raw("null") : field(name, of);
  }
  template <class T>
  Json& field_if_any(std::string_view name, const T& of) {
    return of.empty() ? *this : field(name, of);
  }
  Json& indexes(const model::Indexes& index) {
    return field("CreateIndex", index.create).field("ModifyIndex", index.modify);
  }

  // An element of a list, or with a `name` of an object. It is taken back unless it passes the filter.
  template <class Writing>
  bool element(const Filter& filter, const std::string* name, Writing write) {
    const std::size_t before = out_.size();
    name != nullptr ? void(key(*name)) : separate();
    const std::size_t begin = out_.size();
    write();
    return keep(filter, before, begin);
  }

  [[nodiscard]] std::size_t size() const { return out_.size(); }
  [[nodiscard]] std::string take() { return std::move(out_); }
  [[nodiscard]] Reply reply(int status = 200) { return json_reply(take(), status); }

 private:
  void separate();
  bool keep(const Filter& filter, std::size_t before, std::size_t begin);

  std::string out_;
};

[[nodiscard]] std::string indented(std::string_view json);  // for ?pretty

}  // namespace quorate::api::consul
