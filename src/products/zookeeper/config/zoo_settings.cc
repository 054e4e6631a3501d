#include "zookeeper/config/zoo_settings.h"

namespace quorate::server {
namespace {

template <auto Field>
void copy_zookeeper(const Keyspace& from, Keyspace& to) {
  to.zookeeper.*Field = from.zookeeper.*Field;
}

// It is also the default of zookeeper.max_request_bytes.
void copy_request_limits(const Keyspace& from, Keyspace& to) {
  to.max_request_bytes = from.max_request_bytes;
  to.zookeeper.max_request_bytes = from.zookeeper.max_request_bytes;
}

}  // namespace

ModelSettings zookeeper_settings() {
  using enum Applies;
  return {"zookeeper",
          {
              {"max_request_bytes", reconnect, &copy_request_limits},
              {"zookeeper.max_request_bytes", reconnect, &copy_zookeeper<&Zookeeper::max_request_bytes>},
              {"zookeeper.tick_time", reconnect, &copy_zookeeper<&Zookeeper::tick>},
              {"zookeeper.min_session_timeout", reconnect, &copy_zookeeper<&Zookeeper::min_session_timeout>},
              {"zookeeper.max_session_timeout", reconnect, &copy_zookeeper<&Zookeeper::max_session_timeout>},
              {"zookeeper.max_client_connections", reconnect,
               &copy_zookeeper<&Zookeeper::max_client_connections>},
              {"zookeeper.words", reconnect, &copy_zookeeper<&Zookeeper::words>},
              {"zookeeper.super_digest", reconnect, &copy_zookeeper<&Zookeeper::super_digest>},
              {"zookeeper.skip_acl", reconnect, &copy_zookeeper<&Zookeeper::skip_acl>},
              {"zookeeper.enforce_quota", reconnect, &copy_zookeeper<&Zookeeper::enforce_quota>},
              {"zookeeper.digest_algorithm", restart},  // stored access lists hold hashes of the old one
              {"zookeeper.reconfig", restart},
              {"audit_at_start", no_effect},
              {"audit_period", no_effect},
              {"auth_token", no_effect},
              {"auth_token_ttl", no_effect},
              {"bcrypt_cost", no_effect},
              {"compaction_period", no_effect},
              {"compaction_revisions", no_effect},
              {"gateway", no_effect},
              {"max_concurrent_streams", no_effect},
              {"max_txn_ops", no_effect},
              {"ping_interval", no_effect},
              {"ping_min_time", no_effect},
              {"ping_timeout", no_effect},
              {"progress_interval", no_effect},
          }};
}

}  // namespace quorate::server
