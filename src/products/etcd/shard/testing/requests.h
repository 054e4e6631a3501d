// etcd's requests, in few words.
#pragma once

#include <string>

#include "api/proto/rpc.pb.h"
#include "etcd/shard/messages.h"

namespace quorate::shard::testing {

namespace pb = etcdserverpb;

inline pb::RangeRequest range_of(const std::string& key, const std::string& end = {}) {
  pb::RangeRequest range;
  range.set_key(key);
  range.set_range_end(end);
  return range;
}

inline pb::PutRequest put_of(const std::string& key, const std::string& value, LeaseId lease = 0) {
  pb::PutRequest put;
  put.set_key(key);
  put.set_value(value);
  put.set_lease(lease);
  put.set_prev_kv(true);
  return put;
}

inline Bytes command_of(etcd::Op op, const google::protobuf::MessageLite& request) {
  return etcd::command(op, request.SerializeAsString());
}

inline Bytes grant_of(LeaseId lease, std::int64_t ttl) {
  pb::LeaseGrantRequest grant;
  grant.set_id(lease);
  grant.set_ttl(ttl);
  return command_of(etcd::Op::lease_grant, grant);
}

inline Bytes revocation_of(LeaseId lease) {
  pb::LeaseRevokeRequest revoke;
  revoke.set_id(lease);
  return command_of(etcd::Op::lease_revoke, revoke);
}

inline Bytes compaction_of(Revision revision, bool physical = false) {
  pb::CompactionRequest compact;
  compact.set_revision(revision);
  compact.set_physical(physical);
  return command_of(etcd::Op::compact, compact);
}

template <class Response>
Response response_in(const Bytes& body) {
  Response response;
  (void)response.ParseFromString(body.str());
  return response;
}

}  // namespace quorate::shard::testing
