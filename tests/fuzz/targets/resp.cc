// Any bytes as a client of Redis's port. The replies are well formed, and the state stays whole. What the
// reader makes of the bytes does not depend on how they are cut.

#include "fuzz.h"
#include "redis/api/request_reader.h"
#include "redis/api/test_support.h"

namespace {

std::string resp_commands(std::string_view all, std::size_t piece) {
  using Read = quorate::api::redis::RequestReader::Read;
  constexpr std::size_t most = 300;
  quorate::api::redis::RequestReader reader;
  std::string heard;
  for (std::size_t at = 0; at < all.size(); at += piece) {
    for (std::string_view input = all.substr(at, piece); !input.empty();) {
      const Read read = reader.read(input, most);
      if (read == Read::broken) return heard + reader.error();
      quorate::fuzz::require(reader.packed().size() <= 2 * most, "more is held than a command may have");
      quorate::fuzz::require((read == Read::command) != reader.words().empty(), "a command without words");
      if (read == Read::command) heard += reader.packed();
      if (read != Read::more) heard += ';';
    }
  }
  return heard;
}

bool is_whole_resp(std::string_view replies) {
  std::int64_t owed = 0;  // elements of aggregates
  while (!replies.empty()) {
    const std::size_t end = replies.find("\r\n");
    if (end == 0 || end == std::string_view::npos) return false;
    const char type = replies[0];
    const auto number = quorate::models::redis::integer_of(replies.substr(1, end - 1));
    if (!std::string_view("+-_").contains(type) && !(number && std::string_view(":$=*~%").contains(type)))
      return false;
    replies.remove_prefix(end + 2);
    if (owed != 0) --owed;
    if (number.value_or(-1) < 0) continue;
    if (type == '*' || type == '~' || type == '%') owed += type == '%' ? 2 * *number : *number;
    if (type != '$' && type != '=') continue;
    const auto size = static_cast<std::size_t>(*number);
    if (replies.size() < size || !replies.substr(size).starts_with("\r\n")) return false;
    replies.remove_prefix(size + 2);
  }
  return owed == 0;
}

}  // namespace

QUORATE_FUZZ(resp) {
  using quorate::fuzz::require;
  require(resp_commands(input, 3) == resp_commands(input, input.size()), "the cuts change the commands");
  quorate::api::redis::TestClient client({.password = "", .max_request_bytes = 4096});
  auto& redis = client.backend.redis;
  redis.units = 3;
  std::string replies;
  for (std::size_t at = 0; at < input.size(); at += 50) {
    replies += client.say(input.substr(at, 50));
    redis.tick(std::chrono::milliseconds(100));
  }
  require(is_whole_resp(replies), "a malformed reply");
  require(!quorate::storage::inspect(*redis.engine, *redis.model.inspection()), "rows that the digest lacks");
}
