// One transaction across keyspaces of a pool (docs/guide/transactions.md). Link quorate::client.
#pragma once

#include <expected>
#include <map>
#include <string>
#include <vector>

#include "api/proto/rpc.pb.h"
#include "client/client.h"

namespace quorate::client {

// Logs in at options.endpoints. A Client with these options is that user, and logs in again when it has to.
[[nodiscard]] std::expected<void, Status> log_in(Options& options, const std::string& user,
                                                 const std::string& password);

struct KeyspacePart {
  std::string keyspace;
  Client* cluster = nullptr;  // of that keyspace, as the user by whose permissions this part is judged
  etcdserverpb::TxnRequest txn{};
};

struct Transacted {
  bool succeeded = false;  // the comparisons of all parts held
  // Of each keyspace. An error says only that its answer is lost: its part is carried out all the same.
  std::map<std::string, std::expected<etcdserverpb::TxnResponse, Status>> responses{};
};

// Runs the `success` of every part if all comparisons of all parts hold, else every `failure`. All keyspaces
// change or none. After an error without `may_have_happened`, none has.
//
// A try that is known to be aborted is repeated, for the command_timeout of the first part's client. Clients
// should have no `balance_every`: an answer is lost if one moves meanwhile.
[[nodiscard]] std::expected<Transacted, Status> transact(std::vector<KeyspacePart> parts);

}  // namespace quorate::client
