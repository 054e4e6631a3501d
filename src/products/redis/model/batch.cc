#include "redis/model/batch.h"

#include "core/codec.h"

namespace quorate::models::redis {

Bytes encode(const Command& command) { return codec::encode(command); }
Bytes encode(const Result& result) { return codec::encode(result); }

std::optional<Command> decode_command(const Bytes& command) {
  auto decoded = codec::decode<Command>(command);
  return decoded ? std::optional(std::move(*decoded)) : std::nullopt;
}

Result decode_result(const Bytes& result) { return codec::decode<Result>(result).value_or(Result()); }

std::optional<std::vector<Watched>> watched_in(const Bytes& reply) {
  auto decoded = codec::decode<std::vector<Watched>>(reply);
  return decoded ? std::optional(std::move(*decoded)) : std::nullopt;
}

}  // namespace quorate::models::redis
