// A node that does not tell all the same.
#include "agreement/ben_or/ben_or.h"

namespace quorate::ben_or {
namespace {

class TwoFaced final : public BenOr {
 public:
  explicit TwoFaced(const agreement::Settings& settings) : BenOr(settings, Faults::lie) {}

 private:
  // At random; or to each half of the others what would make them decide apart.
  void tell(Env& env, NodeId to, const Content& content, Out& out) override {
    if (!random_) random_ = env.rng.chance(0.5);
    if (*random_ && env.rng.chance(0.1)) return;
    const bool said = *random_ ? env.rng.chance(0.5) : to.value % 2 == 0;
    Content lie = content;
    if (auto* report = std::get_if<Report>(&lie)) report->value = said;
    if (auto* proposal = std::get_if<Proposal>(&lie)) proposal->value = said;
    BenOr::tell(env, to, lie, out);
  }

  std::optional<bool> random_;
};

}  // namespace

std::unique_ptr<agreement::Protocol> make_two_faced(const agreement::Settings& settings,
                                                    Recovered /*recovered*/) {
  return std::make_unique<Erased<TwoFaced>>(std::in_place, settings);
}

}  // namespace quorate::ben_or
