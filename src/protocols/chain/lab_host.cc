#include <algorithm>
#include <utility>

#include "chain/host.h"

namespace quorate::chain {
namespace {

class LabHost final : public Host {
 public:
  LabHost(const Settings& settings, Stakes stakes)
      : self_(settings.self), genesis_(settings.genesis), keys_(settings.keys), stakes_(std::move(stakes)) {}

  Ledger::Known root() const override { return {Block(), 0, false, first_tally(stakes_)}; }
  std::uint64_t settled() const override { return 0; }
  Ledger::Known kept(std::uint64_t /*height*/, bool /*with_body*/) const override { return root(); }
  std::optional<Report> report(std::uint64_t /*height*/) const override { return Report{{}, stakes_}; }
  bool fits(const Block& block) const override { return block.root.empty(); }
  void fill(Block& block, const Ledger& ledger) override { block.transactions = ledger.waiting(100); }

  NodeId identity() const override { return self_; }
  Bytes sign(NodeId as, std::string_view text) const override { return keys_->sign(as, text); }
  bool verify(const Stake& by, std::string_view text, const Bytes& signature) const override {
    return keys_->verify(by.holder, text, signature);
  }
  bool at_stake(const Bytes& /*key*/) const override { return true; }

  std::uint64_t time(Instant now) const override {
    return static_cast<std::uint64_t>(std::max(now - genesis_, Duration(0)) / 1ms);
  }
  void work(std::function<void()> job, std::function<void()> then) override {
    job();
    then();
  }

  // It prunes nothing, and undoes what was final if that must be: the judges see it.
  void outrun(NodeId /*by*/) override {}
  void warn(const std::string& /*words*/) override {}
  void alarm(const std::string& /*words*/) override {}

 private:
  NodeId self_;
  Instant genesis_;
  std::shared_ptr<const Keyring> keys_;
  Stakes stakes_;
};

}  // namespace

std::shared_ptr<Host> make_lab_host(const Settings& settings, Stakes stakes) {
  return std::make_shared<LabHost>(settings, std::move(stakes));
}

}  // namespace quorate::chain
