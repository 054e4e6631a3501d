// What the port needs of its keyspace.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "backup/stream.h"
#include "core/time.h"
#include "ethereum/api/answer.h"
#include "ethereum/api/text.h"
#include "ethereum/model/intake.h"
#include "replica/operations.h"

namespace quorate::api::ethereum {

struct MemberChange {
  std::string address;  // where its peers reach it
  bool remove = false;  // else it is added, or gets this role
  bool voter = true;
};

class Backend {
 public:
  virtual ~Backend() = default;
  [[nodiscard]] virtual const model::Books& books() const = 0;
  [[nodiscard]] virtual model::Intake& intake() = 0;
  [[nodiscard]] virtual std::string obstacle() const = 0;  // why this node serves no ledger. Empty: it does
  [[nodiscard]] virtual std::string syncing() const { return {}; }  // JSON, while it catches up with a chain
  [[nodiscard]] virtual std::uint64_t next_timestamp() const = 0;   // the least that a block would get now
  virtual void submit(const Bytes& raw, Reply reply) = 0;
  virtual void read(replica::ReadDone done) = 0;    // when the books are as new as the keyspace promises
  virtual void describe(Object& status) const = 0;  // how its blocks are ordered
  virtual void change_member(const MemberChange& change, Reply reply) = 0;
  [[nodiscard]] virtual backup::StreamPtr backup_file() = 0;
};

// The transaction's hash, or the refusal with the numbers that a person needs to put it right.
[[nodiscard]] Answer answer_to(const model::Intake::Verdict& verdict, const model::Books& books);

}  // namespace quorate::api::ethereum
