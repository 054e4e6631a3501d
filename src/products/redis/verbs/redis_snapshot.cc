#include "redis/verbs/redis_snapshot.h"

#include <fmt/format.h>

#include "command/new_file.h"
#include "command/text/text.h"
#include "redis/verbs/redis_session.h"
#include "storage/seal.h"

namespace quorate::cli {
namespace {

// The size of the file.
std::expected<std::uint64_t, std::string> save_redis_from(RedisSession& session, const std::string& login,
                                                          const std::string& path) {
  auto piece = session.call({"QUORATE", "SNAPSHOT"});
  if (!piece && piece.error().starts_with("NOAUTH")) {
    if (login.empty()) return std::unexpected("it wants its password: --user default:PASSWORD");
    const std::size_t colon = login.find(':');
    piece = session.call({"AUTH", login.substr(0, colon), login.substr(colon + 1)});
    if (piece) piece = session.call({"QUORATE", "SNAPSHOT"});
  }
  if (!piece) return std::unexpected(piece.error());
  NewFile file(path);
  storage::Sha256 hash;
  std::string tail;  // which may be the checksum
  std::uint64_t size = 0;
  for (; piece && *piece; piece = session.call({"QUORATE", "SNAPSHOT"})) {
    file.write(**piece);
    size += (*piece)->size();
    tail += **piece;
    const std::size_t rows = tail.size() - std::min<std::size_t>(tail.size(), storage::seal_bytes);
    hash.add(std::string_view(tail).substr(0, rows));
    tail.erase(0, rows);
  }
  if (!piece) return std::unexpected(piece.error());
  if (hash.sum() != tail) return std::unexpected("the snapshot is damaged: its SHA-256 does not match");
  file.publish();
  return size;
}

}  // namespace

int save_redis_snapshot(const Command& command, const std::string& path) {
  const auto endpoints = command.endpoints_of("redis");
  const std::string login = command.user_and_password();
  std::string reasons;
  for (const auto& endpoint : endpoints) {
    RedisSession session(command.patience());
    const auto opened = session.open(endpoint);
    const auto size = opened ? save_redis_from(session, login, path) : std::unexpected(opened.error());
    if (!size) {
      reasons += fmt::format("\n  {}: {}", endpoint.text, size.error());
      continue;
    }
    print(command.format() == Format::json
              ? fmt::format("{{\"path\":{},\"size\":{}}}\n", json_string(path), *size)
              : fmt::format("Snapshot saved at {}\n", path));
    return kOk;
  }
  throw Failure{kError, "No node gave a snapshot." + reasons};
}

}  // namespace quorate::cli
