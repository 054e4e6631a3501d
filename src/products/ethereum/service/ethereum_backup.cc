#include "ethereum/service/ethereum_backup.h"

#include <chrono>
#include <utility>

#include <boost/asio/steady_timer.hpp>
#include <fmt/format.h>

#include "ethereum/model/backup.h"
#include "ethereum/service/chain_keyspace.h"
#include "ethereum/service/ethereum_keyspace.h"
#include "storage/backup.h"

namespace quorate::server {
namespace {

class ChainInspection final : public storage::Inspection {
 public:
  void row(storage::Table table, std::string_view key, std::string_view value) override {
    has_ledger_ = has_ledger_ || models::ethereum::is_mark(table, key);
    if (table != ledger::own_table) return;
    if (key == ledger::key::root) has_root_ = codec::decode<ledger::Known>(Bytes::copy(value)).has_value();
    if (key == ledger::key::install) flaw_ = "it is in the middle of taking another node's state";
    if (key == ledger::key::alarm) flaw_ = "a better chain leaves out its final blocks";
  }
  std::optional<std::string> verdict() override {
    return flaw_ || (has_ledger_ && has_root_) ? flaw_ : "it has no last final block";
  }

 private:
  bool has_ledger_ = false;
  bool has_root_ = false;
  std::optional<std::string> flaw_;
};

// A chain has no read that a quorum confirms, and a node that is cut off does not know that it is behind. But
// a block that was made after the backup began follows every block that was final before. So the backup waits
// until such a block is final at this node.
class ChainBackup final : public backup::Stream {
 public:
  ChainBackup(boost::asio::io_context& io, const ledger::Participant& participant, backup::Label label)
      : participant_(participant),
        label_(std::move(label)),
        timer_(io),
        began_ms_(static_cast<std::uint64_t>(std::chrono::system_clock::now().time_since_epoch() / 1ms)),
        began_height_(participant.standing().height) {}

  void next(Done done) override {
    if (!file_ && !label_.may_be_behind) {
      if (const std::string why = objection(); !why.empty())
        return done(std::unexpected(backup::unconfirmed(why)));
      if (!is_current()) return wait(std::move(done));
    }
    if (!file_) {
      backup::State state = participant_.state().snapshot();
      label_.position = ledger::own_value<ledger::Known>(*state, ledger::key::root).block.height;
      file_ = backup::sealed(label_, backup::rows_of(std::move(state), std::make_unique<ChainInspection>()));
    }
    file_->next(std::move(done));
  }

 private:
  using Clock = std::chrono::steady_clock;

  std::string objection() {
    if (std::string why = participant_.obstacle(); !why.empty()) return why;
    // Miners need no quorum, so a minority makes blocks final that the others will never have.
    const ledger::Participant::Standing now = participant_.standing();
    if (participant_.charter().power() == ledger::Power::work && 2 * now.heard <= now.members)
      return fmt::format("this node hears only {} of the {} nodes of the chain", now.heard, now.members);
    const std::uint64_t settled = participant_.books().settled();
    if (std::exchange(last_settled_, settled) != settled) advanced_at_ = Clock::now();
    const auto& terms = participant_.charter().terms;
    const auto blocks = static_cast<std::int64_t>(30 + terms.depth + 3 * terms.seats);
    const auto patience = std::max<Duration>(10s, blocks * std::chrono::milliseconds(terms.block_ms));
    if (Clock::now() - advanced_at_ < patience) return {};
    return fmt::format("no block has become final at this node for {} s", patience / 1s);
  }

  // The height guards against a producer whose clock is ahead of this node's.
  bool is_current() {
    const chain::Block& executed = participant_.books().root().block;
    if (awaited_ == 0 && executed.time >= began_ms_ && executed.height > began_height_)
      awaited_ = executed.height;
    return awaited_ != 0 && participant_.books().settled() >= awaited_;
  }

  void wait(Done done) {
    waiting_ = std::move(done);
    timer_.expires_after(100ms);
    timer_.async_wait([this, alive = std::weak_ptr(alive_)](boost::system::error_code) {
      if (!alive.expired()) std::exchange(waiting_, nullptr)(backup::Piece());
    });
  }

  const ledger::Participant& participant_;
  backup::Label label_;
  boost::asio::steady_timer timer_;
  const std::uint64_t began_ms_;
  const std::uint64_t began_height_;
  std::uint64_t awaited_ = 0;  // a block that was made since then, and is final
  std::uint64_t last_settled_ = 0;
  Clock::time_point advanced_at_ = Clock::now();
  Done waiting_;
  backup::StreamPtr file_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

backup::Summary summary_of_ledger(storage::Engine& small, const backup::RowCounts&) {
  const auto extent = models::ethereum::extent_of(small);
  return {static_cast<std::int64_t>(extent.last_block), extent.transactions};
}

// The rows of Table::system tell how far the old node's log was, and would contradict the new node's.
std::expected<std::uint64_t, std::string> restore_chain(const std::string& file, storage::Engine& state,
                                                        const backup::Progress& progress) {
  constexpr std::uint64_t bytes_between_flushes = 16U << 20U;
  std::uint64_t bytes = 0;
  std::uint64_t flushed = 0;
  std::string failure;
  const auto read =
      storage::read_backup(file, [&](storage::Table table, std::string_view key, std::string_view value) {
        if (table == storage::Table::system || !failure.empty()) return;
        state.put(table, key, Bytes::copy(value));
        bytes += key.size() + value.size();
        if (progress) progress(bytes);
        if (bytes - flushed < bytes_between_flushes) return;
        flushed = bytes;
        if (const auto written = state.flush(); !written) failure = written.error().what;
      });
  if (!read || !failure.empty()) return std::unexpected(read ? failure : read.error());
  return read->rows;
}

}  // namespace

backup::StreamPtr backup_of_chain(boost::asio::io_context& io, const ledger::Participant& participant,
                                  backup::Label label) {
  return std::make_unique<ChainBackup>(io, participant, std::move(label));
}

static_assert(models::ethereum::table::meta == backup::summary_table);

const backup::Format ethereum_backup{.marks = &models::ethereum::is_mark, .summary = &summary_of_ledger};

const backup::Format chain_backup{.summary = &summary_of_ledger,
                                  .inspection = []() -> std::unique_ptr<storage::Inspection> {
                                    return std::make_unique<ChainInspection>();
                                  },
                                  .restore = &restore_chain};

}  // namespace quorate::server
