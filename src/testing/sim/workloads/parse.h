// A protobuf message from its bytes; an empty one where they are none.
#pragma once

#include <string_view>

namespace quorate::sim {

template <class Message>
Message parse(std::string_view bytes) {
  Message message;
  if (!message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) message.Clear();
  return message;
}

}  // namespace quorate::sim
