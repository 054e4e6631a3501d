// Calls a function with the alternative that a variant holds.
//
// std::visit makes a table and five functions for each alternative at each place of use, and the compiler
// pays for all of them. This makes one function. Use std::visit where the call has a result.
#pragma once

#include <cstddef>
#include <utility>
#include <variant>

namespace quorate {
namespace detail {

template <class V, class F, std::size_t... I>
constexpr void with_alternative(V& variant, F& call, std::index_sequence<I...> /*all*/) {
  const std::size_t held = variant.index();
  (void)((held == I && (call(std::get<I>(variant)), true)) || ...);
}

}  // namespace detail

template <class V, class F>
constexpr void with_alternative(V& variant, F call) {
  detail::with_alternative(variant, call, std::make_index_sequence<std::variant_size_v<V>>());
}

}  // namespace quorate
