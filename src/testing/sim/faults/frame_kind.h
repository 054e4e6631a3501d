// What kind of message a frame carries, without decoding it: small numbers, equal for equal kinds.
#pragma once

#include <algorithm>
#include <cstdint>

#include <boost/mp11/algorithm.hpp>

#include "core/witness.h"
#include "replica/messages.h"

namespace quorate::sim {

using FrameKind = std::uint8_t;
inline constexpr std::uint64_t between_hosts = 16;  // more than there are frames of other kinds
inline constexpr FrameKind frame_kind_count = between_hosts + Witness::kinds;

// By how its encoding begins.
template <class Kind>
bool frame_is(const Bytes& frame) {
  return !frame.empty() &&
         frame.data()[0] == static_cast<char>(boost::mp11::mp_find<replica::Frame, Kind>::value);
}

// What a frame carries of the protocol, in its encoding; empty: nothing.
inline Bytes protocol_message(const Bytes& frame) {
  static_assert(boost::mp11::mp_find<replica::Frame, replica::ProtocolFrame>::value == 0);
  codec::detail::Reader in(frame);
  if (in.varint() != 0) return {};
  (void)in.varint();  // the length of the ProtocolFrame
  return in.bytes(in.varint());
}

// Behind those of the frames that hosts tell each other come the protocol's own.
inline FrameKind frame_kind(const Bytes& frame, const Witness& witness) {
  codec::detail::Reader in(frame);
  const std::uint64_t kind = in.varint();
  if (kind != 0) return static_cast<FrameKind>(std::min(kind, between_hosts - 1));
  return static_cast<FrameKind>(between_hosts + witness.kind(protocol_message(frame)));
}

}  // namespace quorate::sim
