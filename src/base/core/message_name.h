#pragma once

#include <string>
#include <typeinfo>
#include <variant>

#include <boost/core/demangle.hpp>

namespace quorate {

// The name of the type that a message holds: all that a recording may tell of one with users' data.
template <class... Kinds>
[[nodiscard]] std::string name_in(const std::variant<Kinds...>& message) {
  const std::string type =
      std::visit([](const auto& each) { return boost::core::demangle(typeid(each).name()); }, message);
  return type.substr(type.rfind(':') + 1);
}

}  // namespace quorate
