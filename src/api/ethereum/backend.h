// What the port needs of its keyspace.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "api/ethereum/answer.h"
#include "models/ethereum/ethereum_model.h"
#include "replica/operations.h"
#include "storage/backup.h"

namespace quorate::api::ethereum {

struct MemberChange {
  std::string address;  // where its peers reach it
  bool remove = false;  // else it is added, or gets this role
  bool voter = true;
};

class Backend {
 public:
  virtual ~Backend() = default;
  [[nodiscard]] virtual models::ethereum::EthereumModel& model() = 0;
  [[nodiscard]] virtual bool members_may_lie() const = 0;
  virtual void propose(Bytes command, replica::Done done) = 0;
  virtual void read(replica::ReadDone done) = 0;  // when the model has all that was final at the call
  [[nodiscard]] virtual std::string standing() const = 0;  // JSON: the protocol, the leader, the members
  virtual void change_member(const MemberChange& change, Reply reply) = 0;
  virtual void begin_backup(std::function<void(std::unique_ptr<storage::BackupWriter>)> begun) = 0;
};

}  // namespace quorate::api::ethereum
