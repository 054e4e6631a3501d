// What the state keeps about clients that sign: the last number and receipt of each session, and which keys
// may write. A keyspace has none of these rows until its first signed batch.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <boost/describe.hpp>

#include "etcd/model/etcd_model.h"
#include "etcd/model/signed_batch.h"
#include "etcd/model/store.h"

namespace quorate::models::etcd {

// Called while a batch is applied. It must not call the model.
class SignersObserver {
 public:
  SignersObserver() = default;
  SignersObserver(const SignersObserver&) = delete;
  SignersObserver& operator=(const SignersObserver&) = delete;
  virtual ~SignersObserver() = default;
  virtual void receipted(const std::string& batch_name, const Bytes& receipt) = 0;
  // Op::snapshot: `state` has the same rows of the model at every node.
  virtual void snapshot_taken(std::string_view name, std::shared_ptr<const storage::Reader> state) = 0;
};

struct SignersSetting {
  std::uint64_t count = 0;    // of applied batches
  std::uint64_t horizon = 0;  // `count` at the last batch of the session that was dropped last
  std::string realm{};
};
BOOST_DESCRIBE_STRUCT(SignersSetting, (), (count, horizon, realm))

struct SignerSession {
  std::uint64_t number = 0;
  std::uint64_t used = 0;  // `count` at its last batch
  Bytes receipt{};         // empty if it was too large to keep
};
BOOST_DESCRIBE_STRUCT(SignerSession, (), (number, used, receipt))

class Signers {
 public:
  static constexpr std::size_t most_sessions = 1024;
  static constexpr std::size_t most_kept_receipt_bytes = 8U << 10U;
  static constexpr std::size_t most_writers = 1024;

  void load(const storage::Reader& reader);

  [[nodiscard]] bool untouched() const { return setting_.count == 0; }
  [[nodiscard]] const Writers& writers() const { return writers_; }
  [[nodiscard]] bool restricted() const { return !writers_.keys.empty(); }
  [[nodiscard]] bool may_write(const std::string& key) const;
  [[nodiscard]] bool has_session(const SignedBatch& batch) const;

  // The receipt of a batch that must not be applied. A repeated batch gets its first receipt.
  [[nodiscard]] std::optional<Bytes> turn_away(const SignedBatch& batch) const;
  // Uses up the number of a batch that was applied, and returns its receipt.
  Bytes record(const SignedBatch& batch, std::vector<Bytes> results, State& state, storage::Transaction& txn);
  // The list must hold the key of `by`, or be empty: no client locks itself out.
  Error set_writers(const SignedBatch& by, const Bytes& request, State& state, storage::Transaction& txn);

  SignersObserver* observer = nullptr;

 private:
  [[nodiscard]] Bytes receipt(Receipt::Verdict verdict, std::vector<Bytes> results = {}) const;

  SignersSetting setting_;
  Writers writers_;                                // sorted
  std::map<std::string, SignerSession> sessions_;  // by row
};

}  // namespace quorate::models::etcd
