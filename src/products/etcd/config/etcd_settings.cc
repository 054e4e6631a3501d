#include "etcd/config/etcd_settings.h"

namespace quorate::server {
namespace {

// A keyspace of flags has no table, so `from` lacks the limits that --limits gave.
void copy_limits(const Keyspace& from, Keyspace& to) {
  auto limits = from.limits;
  if (to.table.empty()) limits.merge(to.limits);
  to.limits = std::move(limits);
}

std::vector<std::string> token_key_files(const Keyspace& keyspace) {
  if (!keyspace.jwt) return {};
  return {keyspace.jwt->public_key, keyspace.jwt->private_key};
}

}  // namespace

ModelSettings etcd_settings() {
  using enum Applies;
  return {"etcd",
          with_http2_settings({
              max_request_bytes_setting,
              max_txn_ops_setting,
              {"limits", reconnect, &copy_limits},
              {"gateway", reconnect, &copy_fields<&Keyspace::gateway>},
              {"reads", reconnect, &copy_fields<&Keyspace::reads>},
              {"progress_interval", reconnect, &copy_fields<&Keyspace::progress_interval>},
              {"compaction_period", reconnect, &copy_fields<&Keyspace::compaction_period>},
              {"compaction_revisions", reconnect, &copy_fields<&Keyspace::compaction_revisions>},
              {"audit_period", reconnect, &copy_fields<&Keyspace::audit_period>},
              {"auth_token", reconnect, &copy_fields<&Keyspace::jwt>},
              {"auth_token_ttl", reconnect, &copy_fields<&Keyspace::token_ttl>},
              {"bcrypt_cost", reconnect, &copy_fields<&Keyspace::password_cost>},
              {"audit_at_start", restart},
              {"shards", restart},
              {"shard_size", restart},
              {"shard_load", restart},
              {"shard_replicas", restart},
          }),
          &token_key_files};
}

}  // namespace quorate::server
