// What the fuzzers of PBFT and HotStuff share: four members with keys, and small changes to any structure.
#pragma once

#include <memory>
#include <vector>

#include "core/alternatives.h"
#include "generate.h"
#include "replog/byzantine/test_keys.h"
#include "replog/hotstuff/notary.h"
#include "replog/pbft/notary.h"

namespace quorate::fuzz {

template <class Notary>
Notary notary_with(NodeId node, const typename Notary::Log& log) {
  return {node,
          {NodeId(1), NodeId(2), NodeId(3), NodeId(4)},
          std::make_shared<byzantine::TestKeys>(std::vector{node}),
          log};
}
inline pbft::Notary pbft_notary(NodeId node) {
  return notary_with<pbft::Notary>(node, {Bytes::literal("test"), {}, 4});
}
inline hotstuff::Notary hotstuff_notary(NodeId node) {
  return notary_with<hotstuff::Notary>(node, {Bytes::literal("test"), {}, Epoch(1), 4});
}

// Changes one part of `value`, at any depth. The rest stays valid, so the change gets past the first checks.
template <class T>
void tamper(Choices& choices, T& value) {
  namespace c = codec::detail;
  if constexpr (c::IsVariant<T>::value) {
    with_alternative(value, [&](auto& alternative) { tamper(choices, alternative); });
  } else if constexpr (c::IsVector<T>::value) {
    if (value.empty()) return void(value = generate<T>(choices));
    const auto at = value.begin() + static_cast<std::ptrdiff_t>(choices.below(value.size()));
    switch (choices.below(6)) {
      case 0: value.erase(at); break;
      case 1: value.push_back(typename T::value_type(*at)); break;
      case 2: *at = value.front(); break;
      default: tamper(choices, *at);
    }
  } else if constexpr (c::Described<T>) {
    std::uint64_t left = choices.below(boost::mp11::mp_size<c::Fields<T>>::value);
    c::for_each_field<T>([&](auto field) {
      if (left-- == 0) tamper(choices, value.*field.pointer);
    });
  } else if constexpr (std::is_same_v<T, Bytes>) {  // often an encoded value or block
    std::string text = value.str();
    const std::size_t at = choices.below(text.size() + 1);
    const std::size_t length = choices.below(2);
    value = Bytes::copy(text.replace(at, length, choices.text(1)));
  } else {
    value = generate<T>(choices);
  }
}

}  // namespace quorate::fuzz
