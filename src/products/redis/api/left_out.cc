#include "redis/api/left_out.h"

#include <fmt/format.h>

namespace quorate::api::redis {
namespace {

struct LeftOut {
  std::string_view names;  // each between blanks
  std::string_view why;
};

constexpr LeftOut left_out[] = {
    {" geoadd geodist geohash geopos georadius georadius_ro georadiusbymember georadiusbymember_ro geosearch "
     "geosearchstore ",
     "Quorate has no geographic commands"},
    {" pfdebug pfselftest ", "Quorate does not have Redis's tools for its own developers"},
    {" fcall fcall_ro function module ", "Quorate has no functions and no modules. Use EVAL"},
    {" hexpire hexpireat hexpiretime hgetex hpersist hpexpire hpexpireat hpexpiretime hpttl hsetex httl ",
     "Quorate lets keys expire, and not their fields"},
    {" asking cluster failover psync readonly readwrite replconf replicaof sentinel slaveof sync ",
     "Quorate replicates by itself, and every node serves all keys. Connect as to a single server"},
    {" waitaof ",
     "Quorate answers a write only when a quorum has it on disk, so there is nothing to wait for"},
    {" bgrewriteaof bgsave dump lastsave migrate restore restore-asking save ",
     "Quorate does not have Redis's formats. For a backup, run quorate snapshot save FILE"},
    {" lcs swapdb ", "Quorate does not have it. Read the keys, and write the result"},
    {" acl ", "Quorate has one user, default, whose password is in the file redis.password_file"},
    {" debug latency lolwut memory monitor object shutdown slowlog ",
     "Quorate does not have it. INFO and the metrics tell how a node is, and SIGTERM stops it"},
};

}  // namespace

std::string unknown_command(models::redis::Words words) {
  constexpr std::size_t shown = 128;
  const std::string_view name = words[0].substr(0, shown);
  const std::string wanted = " " + models::redis::lower(name) + " ";
  for (const LeftOut& group : left_out) {
    if (!name.contains(' ') && group.names.contains(wanted))
      return fmt::format("ERR unknown command '{}': {}", name, group.why);
  }
  std::string arguments;
  for (std::size_t i = 1; i < words.size() && arguments.size() < shown; ++i)
    arguments += fmt::format("'{}' ", words[i].substr(0, shown - arguments.size()));
  return fmt::format("ERR unknown command '{}', with args beginning with: {}", name, arguments);
}

}  // namespace quorate::api::redis
