#include "registry/chains.h"

#include <algorithm>

#include "chain/dpos/dpos.h"
#include "chain/pos/pos.h"
#include "chain/pow/pow.h"

namespace quorate::registry {

std::span<const Chain> chains() {
  using Made = std::unique_ptr<chain::Follower>;
  static constexpr Chain all[] = {
      {"pow", Chain::Power::work,
       [](const chain::Settings& settings, const Recovered& recovered, chain::Host& host) -> Made {
         return std::make_unique<pow::ProofOfWork>(settings, pow::options_of(settings), recovered, &host);
       }},
      {"pos", Chain::Power::stake,
       [](const chain::Settings& settings, const Recovered& recovered, chain::Host& host) -> Made {
         return std::make_unique<pos::ProofOfStake>(settings, recovered, &host);
       }},
      {"dpos", Chain::Power::votes,
       [](const chain::Settings& settings, const Recovered& recovered, chain::Host& host) -> Made {
         return std::make_unique<dpos::Delegated>(settings, dpos::seats_of(settings), recovered, &host);
       }}};
  return all;
}

const Chain* find_chain(std::string_view name) {
  const auto found = std::ranges::find(chains(), name, &Chain::name);
  return found == chains().end() ? nullptr : &*found;
}

}  // namespace quorate::registry
