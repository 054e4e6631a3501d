// An answer that is too large for memory. It is read twice from a snapshot: once for its size, which a
// message must tell first, and again in portions, as fast as the client takes them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "etcd/model/etcd_model.h"
#include "storage/engine.h"

namespace etcdserverpb {
class DeleteRangeRequest;
class PutRequest;
}  // namespace etcdserverpb

namespace quorate::models::etcd {

// The store as it was at one time. It may be read on any thread.
struct Moment {
  std::shared_ptr<const storage::Reader> rows;
  std::int64_t revision = 0;
  std::int64_t compacted = 0;
  bool settled = false;  // no command was half done
  std::shared_ptr<storage::Census> census{};
};

class Records;

// One thread at a time may use it. Requests must be valid.
class Portions {
 public:
  enum class Obstacle : std::uint8_t {
    none,
    revision,       // it can not be read: see error()
    message_size,   // larger than a message can be
    sort_memory,    // sorting takes more memory than was given
    written_twice,  // a key was put and deleted in one revision, and history tells only the end
  };

  // Of a read: the body that range() or read_txn() gives at that moment.
  Portions(Moment moment, const etcdserverpb::RangeRequest& request);
  Portions(Moment moment, const etcdserverpb::TxnRequest& request);
  // Of a write that was carried out before the moment. The records are read from history: `done.body` may
  // lack them.
  Portions(Moment moment, const etcdserverpb::DeleteRangeRequest& request, const Result& done);
  Portions(Moment moment, const etcdserverpb::TxnRequest& request, const Result& done);
  Portions(Moment moment, const etcdserverpb::PutRequest& request, const Result& done);  // with prev_kv
  ~Portions();
  Portions(const Portions&) = delete;
  Portions& operator=(const Portions&) = delete;

  // Whether it may hold much memory to sort, up to `sort_bytes` in all.
  [[nodiscard]] bool sorts() const;
  // Does a bounded part of the first reading. True when that is over, or has met an obstacle.
  bool measure(std::size_t sort_bytes);
  [[nodiscard]] Obstacle obstacle() const { return obstacle_; }
  [[nodiscard]] Error error() const { return error_; }
  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] std::size_t sorted_bytes() const { return sorted_bytes_; }
  [[nodiscard]] std::int64_t revision() const { return revision_; }  // for the header

  // The next bytes of the body: about `about`, and never more than `most`. None, where many rows had to be
  // passed over. A record that is cut is read again for its rest.
  std::string next(std::size_t about, std::size_t most);
  [[nodiscard]] bool done() const { return given_ == size_; }
  void close_cursor();  // saves memory until the next step, which then takes longer

 private:
  struct Item;
  class Plan;

  void add_sizes();

  Moment moment_;
  std::int64_t revision_;
  std::unique_ptr<etcdserverpb::TxnRequest> unplanned_;  // comparing takes time, so measure() does it
  std::vector<Item> items_;
  std::size_t at_ = 0;  // the item that is being measured, or given
  std::size_t size_ = 0;
  std::size_t sorted_bytes_ = 0;
  std::size_t given_ = 0;
  Obstacle obstacle_ = Obstacle::none;
  Error error_ = Error::none;
};

}  // namespace quorate::models::etcd
