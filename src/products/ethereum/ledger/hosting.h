// A ledger as the host of a chain: its blocks, its pool and its key.
#pragma once

#include <vector>

#include "chain/host.h"
#include "ethereum/ledger/executor.h"
#include "ethereum/model/intake.h"

namespace quorate::ledger {

// What has to do with the node is left to the participant.
class Hosting : public chain::Host {
 public:
  Hosting(const Setup& setup, const Executor& executor, model::Intake& intake, NodeId node);

  [[nodiscard]] Known root() const override { return executor_.root(); }
  [[nodiscard]] std::uint64_t settled() const override { return executor_.settled(); }
  [[nodiscard]] Known kept(std::uint64_t height, bool with_body) const override {
    return executor_.kept(height, with_body);
  }
  [[nodiscard]] std::optional<chain::Report> report(std::uint64_t height) const override {
    return executor_.report(height);
  }
  [[nodiscard]] bool fits(const chain::Block& block) const override;
  void fill(chain::Block& block, const chain::Ledger& ledger) override;
  void amend(Known& known, const chain::Tally& before) const override;

  [[nodiscard]] NodeId identity() const override { return identity_; }
  [[nodiscard]] Bytes sign(NodeId as, std::string_view text) const override;
  [[nodiscard]] bool verify(const chain::Stake& by, std::string_view text,
                            const Bytes& signature) const override;
  [[nodiscard]] bool at_stake(const Bytes& key) const override;
  [[nodiscard]] std::uint64_t time(Instant now) const override { return setup_.clock(now); }

  [[nodiscard]] const std::optional<Address>& account() const { return account_; }  // that it produces for
  // As much as one block takes of what is due in the pool, and in no block of the chain.
  [[nodiscard]] std::vector<Bytes> unplaced(const chain::Ledger& ledger);

 private:
  [[nodiscard]] bool fits(const chain::Report& report) const;
  [[nodiscard]] Hash digest_of(std::string_view text) const;

  const Setup& setup_;
  const Executor& executor_;
  model::Intake& intake_;
  std::optional<Address> account_;
  NodeId identity_;
};

}  // namespace quorate::ledger
