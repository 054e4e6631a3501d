#include "redis/service/redis_logins.h"

#include "redis/service/redis_config.h"

namespace quorate::server {
namespace {

bool has_redis_password(const Keyspace& config) {
  const Redis redis = redis_of(config);
  return !redis.password.empty() || !redis.password_file.empty();
}

CurrentLogin current_redis_login(const Keyspace& config, const models::Model& /*state*/) {
  return {has_redis_password(config)};
}

NewLogin protect_redis(const Keyspace& asked, const std::string& password, const CurrentLogin& /*of_pool*/) {
  if (has_redis_password(asked)) return {};
  return {.settings = {"redis.password='" + password + "'"}, .how = "Clients give the password to AUTH."};
}

}  // namespace

const Logins redis_logins{&current_redis_login, &protect_redis};

}  // namespace quorate::server
