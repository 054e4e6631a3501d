// Locks and elections, made of signed transactions, agreed reads and agreed watches. The keys are laid out as
// a node lays them out (api/etcd/concurrency.h), so contenders of both kinds meet.
#pragma once

#include "api/proto/election.pb.h"
#include "etcd/proxy/client/client.h"

namespace quorate::proxy {

// Dropping the handle ends the wait, and no callback follows. It must be dropped before the client.
using Handle = client::Loop::Handle;
using LeaderTold = std::function<void(Reply<v3electionpb::LeaderResponse>)>;

// Waits for the turn. A contender that gives up before leaves the queue. A lock is a campaign without a
// value.
[[nodiscard]] Handle campaign(Client& cluster, const v3electionpb::CampaignRequest& request,
                              const Metadata& metadata,
                              std::function<void(Reply<v3electionpb::CampaignResponse>)> done);
// The response has no `kv` while there is no leader.
void find_leader(Client& cluster, const std::string& name, const Metadata& metadata, LeaderTold done);
// Tells each new leader or value, until an error.
[[nodiscard]] Handle observe(Client& cluster, const std::string& name, const Metadata& metadata,
                             LeaderTold tell);

// Does `op` if the key was created at that revision; 0: if it does not exist.
[[nodiscard]] pb::TxnRequest if_created(const std::string& key, std::int64_t revision,
                                        const pb::RequestOp& op);
[[nodiscard]] pb::RequestOp proclamation(const v3electionpb::LeaderKey& leader, const std::string& value);
[[nodiscard]] pb::TxnRequest resignation(const v3electionpb::LeaderKey& leader);

}  // namespace quorate::proxy
