// A program's state machine in a keyspace of a pool. Beside that program's commands and queries it takes
// those of a backup and a restore. The first byte of each tells which it is, and that of a result how it
// went.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "quorate/detail/quota.h"

namespace quorate::embedding {

enum class Errand : char {
  own = 'o',       // the program's
  dump = 'd',      // a query: a Place, answered by a Page
  load = 'l',      // a command: a Page
  complete = 'c',  // a command: the restore has brought all rows
  quota = 'q',     // a command sets it, and a query tells the Usage
};

struct Row {
  std::uint8_t table = 0;
  Bytes key{};
  Bytes value{};
};
struct Place {
  std::uint64_t dump = 0;  // chosen by who asks. It begins at table 0, and is let go behind the last one
  std::uint8_t table = 0;
  Bytes key{};
};
struct Page {
  std::vector<Row> rows{};
  std::optional<Place> next{};
};
BOOST_DESCRIBE_STRUCT(Row, (), (table, key, value))
BOOST_DESCRIBE_STRUCT(Place, (), (dump, table, key))
BOOST_DESCRIBE_STRUCT(Page, (), (rows, next))

[[nodiscard]] Bytes for_guest(Errand errand, std::string_view bytes);
[[nodiscard]] Result<std::string> from_guest(const Bytes& result);

class Guest final : public models::Model {
 public:
  // `restored`: it takes nothing of the program's until the restore is complete.
  Guest(std::unique_ptr<models::Model> own, bool restored);

  void open(storage::Engine& state) override;
  Bytes apply(const Bytes& command, storage::Transaction& txn) override;
  std::optional<Bytes> begin_at(const models::Place& place, const Bytes& command, storage::Transaction& txn,
                                models::Pace& pace) override;
  std::optional<Bytes> go_on() override;
  void settle(storage::Transaction& txn) override;
  void committed(Index index) override;
  std::optional<Bytes> periodic(const models::ClockReading& now) override;
  std::optional<Bytes> diverged(NodeId member) override;
  Bytes query(const Bytes& request) override;
  [[nodiscard]] Bytes digest() const override { return loading_ ? Bytes() : own_->digest(); }
  [[nodiscard]] std::uint32_t digest_format() const override { return own_->digest_format(); }
  void prefetch_for(std::span<const std::string_view> commands) override;
  // A state that is being restored is not whole.
  [[nodiscard]] std::unique_ptr<storage::Inspection> inspection() const override {
    return restored_ ? nullptr : own_->inspection();
  }
  [[nodiscard]] std::vector<std::string> abilities() const override { return own_->abilities(); }

 private:
  using Dump = std::pair<std::uint64_t, std::shared_ptr<const storage::Reader>>;

  [[nodiscard]] Bytes load(const Bytes& command, storage::Transaction& txn);
  [[nodiscard]] Bytes set_quota(const Bytes& command);
  [[nodiscard]] Bytes dump(const Bytes& request);

  std::unique_ptr<models::Model> own_;
  std::optional<Quota> quota_;  // of a StateMachine
  const bool restored_;
  bool loading_ = false;
  storage::Engine* state_ = nullptr;
  Bytes command_;            // of the program, while it is applied in steps
  std::vector<Dump> dumps_;  // the oldest first
};

}  // namespace quorate::embedding
