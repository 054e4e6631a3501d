#include "redis/service/redis_config.h"

#include "config/config.h"
#include "config/declared_settings.h"
#include "config/section.h"

namespace quorate::server {
namespace {

Redis read_redis(Section& of_keyspace) {
  Redis redis;
  auto section = of_keyspace.table("redis");
  if (!section) return redis;
  redis.password_file = section->file("password_file");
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

// redis_of() reads the keyspace's table, so no field has to be copied.
ModelSettings redis_settings() {
  return {"redis",
          {max_request_bytes_setting, {"redis", Applies::reconnect, &copy_fields<>}},
          [](const Keyspace& keyspace) { return std::vector{redis_of(keyspace).password_file}; }};
}

void check_redis(Section& section) { read_redis(section); }

Redis redis_of(const Keyspace& keyspace) {
  const toml::table table = toml::parse(keyspace.table);
  Section section("", "keyspace", table);
  return read_redis(section);
}

}  // namespace quorate::server
