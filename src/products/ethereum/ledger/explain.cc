#include "ethereum/ledger/explain.h"

#include <fmt/format.h>

#include "chain/follower.h"
#include "core/message_name.h"
#include "ethereum/ledger/messages.h"

namespace quorate::ledger {

std::string explain(const Bytes& frame) {
  if (const auto own = message_in(frame)) return name_in(*own);
  const auto message = codec::decode<chain::Follower::Message>(frame);
  if (!message) return "Malformed";
  if (const auto* news = std::get_if<chain::NewBlock>(&*message))
    return fmt::format("NewBlock height={} transactions={}", news->block.height, news->block.body.size());
  if (const auto* hello = std::get_if<chain::Hello>(&*message))
    return fmt::format("Hello height={}", hello->height);
  return name_in(*message);
}

}  // namespace quorate::ledger
