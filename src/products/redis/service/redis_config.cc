#include "redis/service/redis_config.h"

#include "config/config.h"
#include "config/section.h"

namespace quorate::server {
namespace {

Redis read_redis(Section& of_keyspace) {
  Redis redis;
  auto section = of_keyspace.table("redis");
  if (!section) return redis;
  redis.password_file = section->text("password_file", "");
  if (section->find("password_file") != nullptr && redis.password_file.empty())
    section->fail(*section->find("password_file"), "password_file", "must name a file");
  redis.password = section->text("password", "");
  if (section->find("password") != nullptr && (redis.password.empty() || redis.password.size() > 512))
    section->fail(*section->find("password"), "password", "must have 1 to 512 bytes");
  if (const auto* node = section->raw().get("requirepass"))
    section->fail(*node, "requirepass",
                  "is not taken; write the password to a file, and name it in password_file");
  redis.maxclients = section->number("maxclients", redis.maxclients, 1, 1'000'000);
  redis.timeout = section->duration("timeout", redis.timeout, 1s, 100'000h);
  section->finish();
  return redis;
}

}  // namespace

void check_redis(Section& section, const Keyspace& keyspace) {
  if (keyspace.model != "redis") {
    if (const auto* node = section.find("redis"))
      section.fail(*node, "redis", "is for keyspaces whose model is \"redis\"");
    return;
  }
  for (const char* key :
       {"compaction_period", "compaction_revisions", "audit_period", "audit_at_start", "auth_token",
        "auth_token_ttl", "bcrypt_cost", "progress_interval", "gateway", "max_txn_ops",
        "max_concurrent_streams", "ping_min_time", "ping_interval", "ping_timeout"}) {
    if (const auto* node = section.raw().get(key))
      section.fail(*node, key, "is not for keyspaces whose model is \"redis\"");
  }
  read_redis(section);
}

Redis redis_of(const Keyspace& keyspace) {
  const toml::table table = toml::parse(keyspace.table);
  Section section("", "keyspace", table);
  return read_redis(section);
}

}  // namespace quorate::server
