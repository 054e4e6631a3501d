// Described structs as JSON for people and pages. Strings are valid UTF-8, Bytes are in base64, ids are in
// hexadecimal, enums are their names, and durations are milliseconds.
#pragma once

#include <cmath>
#include <optional>
#include <string>
#include <string_view>

#include <boost/describe.hpp>
#include <fmt/format.h>

#include "core/codec.h"
#include "core/id_text.h"
#include "proof/text.h"

namespace quorate::dashboard {

void write_text(std::string& out, std::string_view text);  // a byte that is no UTF-8 becomes U+FFFD

template <class T>
void write_json(std::string& out, const T& value) {
  if constexpr (std::is_same_v<T, bool>) {
    out += value ? "true" : "false";
  } else if constexpr (std::is_enum_v<T>) {
    write_text(out, boost::describe::enum_to_string(value, "unknown"));
  } else if constexpr (std::is_integral_v<T>) {
    out += std::to_string(value);
  } else if constexpr (std::is_floating_point_v<T>) {
    out += std::isfinite(value) && std::abs(value) < 1e15 ? fmt::format("{}", std::round(value * 1000) / 1000)
                                                          : "0";
  } else if constexpr (std::is_same_v<T, Duration>) {
    write_json(out, static_cast<double>(value.count()) / 1e6);
  } else if constexpr (std::is_same_v<T, NodeId>) {
    write_text(out, value.none() ? "" : to_hex(value));
  } else if constexpr (std::is_same_v<T, std::string>) {
    write_text(out, value);
  } else if constexpr (std::is_same_v<T, Bytes>) {
    write_text(out, proof::to_base64(value.view()));
  } else if constexpr (codec::detail::IsOptional<T>::value) {
    value ? write_json(out, *value) : void(out += "null");
  } else if constexpr (codec::detail::IsVector<T>::value) {
    out += '[';
    for (const auto& each : value) {
      if (out.back() != '[') out += ',';
      write_json(out, each);
    }
    out += ']';
  } else {
    out += '{';
    codec::detail::for_each_field<T>([&](auto field) {
      out.append(out.back() == '{' ? "\"" : ",\"").append(field.name).append("\":");
      write_json(out, value.*field.pointer);
    });
    out += '}';
  }
}

template <class T>
[[nodiscard]] std::string json_of(const T& value) {
  std::string out;
  write_json(out, value);
  return out;
}

}  // namespace quorate::dashboard
