// What the nodes of a chain tell each other beside the follower's messages.
#pragma once

#include <variant>
#include <vector>

#include "chain/block.h"
#include "core/codec.h"

namespace quorate::ledger {

inline constexpr std::size_t most_frame_bytes = 4U << 20U;

struct Transactions {
  std::vector<Bytes> raw;
};
struct WantHeaders {  // of the receiver's chain
  std::uint64_t after = 0;
};
struct Headers {
  std::uint64_t after = 0;
  std::vector<chain::Block> blocks;
  bool more = false;
};
struct WantState {
  std::uint64_t height = 0;
  Bytes after;  // a key
};
struct StateRow {
  Bytes key;
  Bytes value;
};
struct StatePart {
  std::uint64_t height = 0;
  Bytes after;
  std::vector<StateRow> rows = {};
  Bytes last = {};                 // the key that it has got to; empty: the end
  std::vector<Bytes> blocks = {};  // at the end: the rows of the last Ethereum blocks, the newest first
};
BOOST_DESCRIBE_STRUCT(Transactions, (), (raw))
BOOST_DESCRIBE_STRUCT(WantHeaders, (), (after))
BOOST_DESCRIBE_STRUCT(Headers, (), (after, blocks, more))
BOOST_DESCRIBE_STRUCT(WantState, (), (height, after))
BOOST_DESCRIBE_STRUCT(StateRow, (), (key, value))
BOOST_DESCRIBE_STRUCT(StatePart, (), (height, after, rows, last, blocks))
using Message = std::variant<Transactions, WantHeaders, Headers, WantState, StatePart>;

inline constexpr char own_frame = 0x40;  // no message of a follower begins so

[[nodiscard]] inline Bytes frame_of(const Message& message) {
  return Bytes::adopt(own_frame + codec::encode(message).str());
}

[[nodiscard]] inline std::optional<Message> message_in(const Bytes& frame) {
  if (!frame.view().starts_with(own_frame)) return std::nullopt;
  auto message = codec::decode<Message>(frame.slice(1));
  return message ? std::optional(*std::move(message)) : std::nullopt;
}

}  // namespace quorate::ledger
