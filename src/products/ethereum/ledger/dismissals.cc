#include "ethereum/ledger/dismissals.h"

#include <fmt/format.h>

#include "core/codec.h"
#include "ethereum/model/evm/rlp.h"

namespace quorate::ledger {

// A block is judged by its parent's tally, so the one in front of the dismissal has the first without them.
void strike_dismissed(const model::Terms& terms, chain::Ledger::Known& known, std::uint64_t reported) {
  const chain::Block& block = known.block;
  std::set<std::string_view> gone;
  for (const auto& [from, validator] : terms.dismissals) {
    if (block.height + 1 == from || (block.report && reported < from && from <= block.height))
      gone.insert(validator.view());
  }
  if (gone.empty()) return;
  chain::Electorate left = electorate_of(known.tally);
  for (chain::Stakes* stakes : {&left.rear, &left.forward})
    std::erase_if(*stakes, [&gone](const chain::Stake& each) { return gone.contains(each.key.view()); });
  // An empty set would never give a quorum.
  if (left.rear.empty()) left.rear = left.forward;
  if (left.forward.empty()) left.forward = left.rear;
  if (!left.forward.empty()) known.tally.electorate = codec::encode(left);
}

std::string dismissals_mark(const model::Terms& terms, std::uint64_t height) {
  std::string gone;
  for (const auto& [from, validator] : terms.dismissals) {
    if (from == height) gone += validator.view();
  }
  return gone.empty() ? gone : std::string(model::keccak(gone).view());
}

bool has_dismissals_mark(const model::Terms& terms, const chain::Block& block) {
  const std::string mark = dismissals_mark(terms, block.height);
  return block.beneficiary.size() == mark.size() + Address::size &&
         block.beneficiary.view().starts_with(mark);
}

std::expected<std::string, std::string> dismissals_row(const model::Terms& terms, std::string_view before,
                                                       std::uint64_t executed) {
  auto added = terms.dismissals;
  bool sound = true;
  for (model::rlp::Reader earlier(before, sound); sound && earlier.more();) {
    const std::uint64_t from = earlier.number();
    if (added.erase({from, earlier.fixed<Address>()}) == 0 && from <= executed + 1) {
      return std::unexpected(
          fmt::format("config.quorate.dismissals of its genesis lacks one at block {}, which has taken "
                      "effect. Put it back",
                      from));
    }
  }
  if (!added.empty() && added.begin()->first <= executed) {
    return std::unexpected(
        fmt::format("config.quorate.dismissals of its genesis has a new one at block {}, but block {} is "
                    "final here without "
                    "it. Name a later block, or rebuild this node if the others have gone on with that one",
                    added.begin()->first, executed));
  }
  model::rlp::Writer row;
  for (const auto& [from, validator] : terms.dismissals) row.number(from).bytes(validator.view());
  return row.items();
}

}  // namespace quorate::ledger
