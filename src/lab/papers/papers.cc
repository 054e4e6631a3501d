#include "lab/papers/paper.h"

namespace quorate::lab {

std::span<const Paper> papers() {
  static const std::vector<Paper> all{
      elections(),    split_votes(),      leader_crash(), flexible_quorums(), ensemble_size(),
      rumours(),      rumours_by_coin(),  push(),         first_detection(),  phi_accrual(),
      double_spend(), selfish_mining(),   commit_costs(), byzantine_costs(),  linear_costs(),
      coins(),        signed_broadcast(), no_decision()};
  return all;
}

}  // namespace quorate::lab
