#include "cli/proof/fetch.h"

#include <utility>

#include <fmt/format.h>

#include "consul/verbs/agents.h"

namespace quorate::cli {

proof::Fetch log_at(client::Endpoint endpoint, std::chrono::nanoseconds patience) {
  constexpr std::size_t largest_page = 16U << 20U;
  return [server = HttpServer(std::move(endpoint)),
          patience](const std::string& path) -> std::expected<std::string, proof::Unfetched> {
    auto answer = server.ask({.method = "GET", .target = "/log/" + path, .most_bytes = largest_page},
                             patience, patience);
    if (!answer) {
      const char* hint = answer.error().sent ? "; is this the keyspace's HTTP port?" : "";
      return std::unexpected(proof::Unfetched{answer.error().why + hint});
    }
    if (answer->status == 200) return std::move(answer->body);
    return std::unexpected(proof::Unfetched{
        fmt::format("{} (HTTP {})", proof::excerpt(answer->body), answer->status), answer->status < 500});
  };
}

}  // namespace quorate::cli
