// A state of this model as etcd's snapshot: a file that `etcdutl snapshot status` and `restore` take. It is
// written from its first byte to its last, in memory for a few pages. The first page tells where the last is:
// so all is read once before, which also shows whether the state is whole.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/entry.h"
#include "etcd/model/store.h"
#include "storage/bolt/writer.h"
#include "storage/inspection.h"

namespace quorate::models::etcd::exchange {

// What the state itself does not tell.
struct Origin {
  Index applied;
  Epoch epoch;
  std::vector<Member> members;
};

class SnapshotWriter {
 public:
  // Reads `state` on the calling thread; what follows may be done on another one.
  SnapshotWriter(std::shared_ptr<const storage::Reader> state, const Origin& origin,
                 std::unique_ptr<storage::Inspection> inspection);
  SnapshotWriter(const SnapshotWriter&) = delete;
  SnapshotWriter& operator=(const SnapshotWriter&) = delete;
  ~SnapshotWriter();

  // Reads about so many bytes of the state; true once that was all. Then flaw() tells whether it is whole,
  // and bytes() how long the file is.
  bool measure(std::size_t bytes);
  [[nodiscard]] const std::optional<std::string>& flaw() const { return flaw_; }
  [[nodiscard]] std::uint64_t bytes() const { return plan_.pages * storage::bolt::page_bytes; }

  // Then: appends to `out` until it has at least `bytes`, or all is told. Memory: one page beyond `bytes`.
  void fill(std::string& out, std::size_t bytes);
  [[nodiscard]] bool done() const { return done_; }

  // History that `state` does not have. All of it is given in order before measure(), and again before
  // fill().
  void measure_event(Position at, bool deleted, std::string_view key, std::string_view tail);
  void fill_event(std::string& out, Position at, bool deleted, std::string_view key, std::string_view tail);

 private:
  using Buckets = std::map<std::string, std::map<std::string, std::string>, std::less<>>;
  class Walk;
  class Pairs;

  void begin_measuring();
  void begin_filling();
  void add_users();
  void add_alarms();
  void add_members(const Origin& origin);
  void add_meta(const Origin& origin);

  std::shared_ptr<const storage::Reader> state_;
  std::unique_ptr<storage::Inspection> inspection_;
  State told_;
  Buckets small_;  // all but the keys and the leases
  storage::bolt::Plan plan_;
  std::optional<std::string> flaw_;
  std::string* out_ = nullptr;
  std::unique_ptr<Walk> walk_;
  std::unique_ptr<Pairs> pairs_;
  bool done_ = false;
};

}  // namespace quorate::models::etcd::exchange
