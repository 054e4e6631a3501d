// Within this folder, an error is a std::runtime_error whose text is for the operator. The callers of its
// entry points catch it, together with the errors of std::filesystem.
#pragma once

#include <expected>
#include <stdexcept>
#include <string>
#include <type_traits>
#include <utility>

namespace quorate::recovery {

template <class T, class Error>
T or_throw(std::expected<T, Error> result) {
  if (!result) {
    if constexpr (std::is_same_v<Error, std::string>) {
      throw std::runtime_error(result.error());
    } else {
      throw std::runtime_error(result.error().what);
    }
  }
  if constexpr (!std::is_void_v<T>) return std::move(*result);
}

}  // namespace quorate::recovery
