#include "redis/api/left_out.h"

#include <fmt/format.h>

namespace quorate::api::redis {
namespace {

struct LeftOut {
  std::string_view names;  // each between blanks
  std::string_view why;
};

constexpr LeftOut left_out[] = {
    {" blmove blmpop blpop brpop brpoplpush lindex linsert llen lmove lmpop lpop lpos lpush lpushx lrange "
     "lrem "
     "lset ltrim rpop rpoplpush rpush rpushx ",
     "Quorate has no lists. It has strings, hashes and sets"},
    {" bzmpop bzpopmax bzpopmin zadd zcard zcount zdiff zdiffstore zincrby zinter zintercard zinterstore "
     "zlexcount zmpop zmscore zpopmax zpopmin zrandmember zrange zrangebylex zrangebyscore zrangestore zrank "
     "zrem zremrangebylex zremrangebyrank zremrangebyscore zrevrange zrevrangebylex zrevrangebyscore "
     "zrevrank "
     "zscan zscore zunion zunionstore geoadd geodist geohash geopos georadius georadius_ro georadiusbymember "
     "georadiusbymember_ro geosearch geosearchstore ",
     "Quorate has no sorted sets. It has strings, hashes and sets"},
    {" xack xadd xautoclaim xclaim xdel xgroup xinfo xlen xpending xrange xread xreadgroup xrevrange xsetid "
     "xtrim ",
     "Quorate has no streams. It has strings, hashes and sets"},
    {" bitcount bitfield bitfield_ro bitop bitpos getbit setbit pfadd pfcount pfdebug pfmerge pfselftest ",
     "Quorate has no bitmaps and no HyperLogLogs. It has strings, hashes and sets"},
    {" psubscribe publish pubsub punsubscribe spublish ssubscribe subscribe sunsubscribe unsubscribe ",
     "Quorate has no channels. A keyspace with etcd's model has watches"},
    {" eval eval_ro evalsha evalsha_ro fcall fcall_ro function module script ",
     "Quorate runs no scripts and no modules. Use WATCH and MULTI, or SET and DELEX with IFEQ"},
    {" hexpire hexpireat hexpiretime hgetex hpersist hpexpire hpexpireat hpexpiretime hpttl hsetex httl ",
     "Quorate lets keys expire, and not their fields"},
    {" asking cluster failover psync readonly readwrite replconf replicaof role sentinel slaveof sync ",
     "Quorate replicates by itself, and every node serves all keys. Connect as to a single server"},
    {" wait waitaof ",
     "Quorate answers a write only when a quorum has it on disk, so there is nothing to wait for"},
    {" bgrewriteaof bgsave dump lastsave migrate restore restore-asking save ",
     "Quorate does not have Redis's formats. For a backup, run quorate snapshot save FILE"},
    {" copy lcs move sort sort_ro swapdb ", "Quorate does not have it. Read the keys, and write the result"},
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
