// A ledger behind a log: each command with a valid transaction becomes a block, and is final at once.
//
// Where members may lie, the genesis needs f + 1 voters, and a block's time is the (f + 1)th latest of the
// voters' clocks. So an honest member stands behind both.
#pragma once

#include <map>
#include <optional>
#include <span>

#include "ethereum/model/builder.h"
#include "models/model.h"
#include "models/wary.h"

namespace quorate::models::ethereum {

// The commands. The result of a bundle has a Refusal for each transaction; every other result is empty.
[[nodiscard]] Bytes genesis_command(const Genesis& genesis);
struct Bundle {
  std::uint64_t clock = 0;  // of its proposer: seconds since 1970
  std::vector<Bytes> transactions = {};

  [[nodiscard]] Bytes command() const;
  [[nodiscard]] static std::optional<Bundle> of(const Bytes& command);
};

class EthereumModel : public Model, public Wary, public Books {
 public:
  [[nodiscard]] std::uint64_t time() const { return said_.time; }  // no later block is earlier

  void open(storage::Engine& state) override;
  Bytes apply(const Bytes& command, storage::Transaction& txn) override;
  std::optional<Bytes> begin(const Bytes& command, storage::Transaction& txn, Pace& pace) override;
  std::optional<Bytes> begin_at(const Place& place, const Bytes& command, storage::Transaction& txn,
                                Pace& pace) override;
  std::optional<Bytes> go_on() override;
  void voters_are(std::vector<NodeId> voters, std::size_t faults) override;
  void committed(Index index) override;
  std::optional<Bytes> periodic(const ClockReading&) override { return std::nullopt; }
  void forget_nodes(storage::Transaction& txn) override;
  // An address gives its balance, and an address with a key behind it that slot: 32 bytes each.
  Bytes query(const Bytes& request) override;
  [[nodiscard]] Bytes digest() const override;
  [[nodiscard]] std::unique_ptr<storage::Inspection> inspection() const override { return inspect_rows(); }

 private:
  struct Said {  // by the members
    std::uint64_t time = 0;
    // By each voter, where members may lie: the hash of its genesis until there is one, then its clock.
    std::map<NodeId, Word> last;
  };

  Stepwise<Bytes> carry_out(Place place, Bytes command, Pace& pace);
  // Notes what a member says, and gives all that counts, the largest first.
  std::vector<Word> hear(const Place& place, const Word& says);
  void save();

  Said said_;
  std::vector<NodeId> voters_;
  std::size_t faults_ = 0;
  std::optional<Steps<Bytes>> steps_;
};

}  // namespace quorate::models::ethereum
