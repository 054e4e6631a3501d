#include "ethereum/ledger/hosting.h"

#include <algorithm>
#include <set>

#include "ethereum/ledger/dismissals.h"
#include "ethereum/ledger/stakes.h"

namespace quorate::ledger {
namespace {

constexpr std::size_t most_seal_bytes = 64U << 10U;  // the votes of two electorates fit
constexpr std::size_t signature_size = 65;

bool is_key_of(const chain::Stake& stake) {
  return stake.key.size() == Address::size && stake.holder &&
         name_of(Address::of(stake.key.view())) == stake.holder;
}

}  // namespace

// Miners are told apart by their nodes: two with one account must not try the same hashes.
Hosting::Hosting(const Setup& setup, const Executor& executor, model::Intake& intake, NodeId node)
    : setup_(setup),
      executor_(executor),
      intake_(intake),
      account_(setup.key ? setup.key->address() : setup.miner),
      identity_(setup.charter.power() == Power::work ? node : name_of(account_.value_or(Address()))) {}

bool Hosting::fits(const chain::Block& block) const {
  std::size_t bytes = 0;
  for (const Bytes& each : block.body) bytes += each.size();
  return block.body.size() <= model::most_in_bundle && bytes <= model::most_bundle_bytes &&
         block.transactions.empty() && block.parent.size() == Hash::size && block.root.size() <= Hash::size &&
         has_dismissals_mark(setup_.charter.terms, block) &&
         block.seal.size() <= (setup_.charter.power() == Power::stake ? most_seal_bytes : 128) &&
         (!block.report || fits(*block.report));
}

bool Hosting::fits(const chain::Report& report) const {
  const chain::Stakes& stakes = report.stakes;
  return report.state.size() == StateSum::proof_size && stakes.size() <= most_candidates &&
         stakes.empty() == (setup_.charter.power() == Power::work) &&
         std::ranges::all_of(stakes, is_key_of) &&
         std::ranges::all_of(stakes, [](const chain::Stake& each) { return each.weight <= most_weight; }) &&
         std::ranges::adjacent_find(stakes, std::greater_equal(), &chain::Stake::holder) == stakes.end();
}

void Hosting::fill(chain::Block& block, const chain::Ledger& ledger) {
  block.beneficiary = Bytes::copy(
      dismissals_mark(setup_.charter.terms, block.height).append(account_.value_or(Address()).view()));
  block.body = unplaced(ledger);
}

void Hosting::amend(Known& known, const chain::Tally& before) const {
  strike_dismissed(setup_.charter.terms, known, before.reported);
}

// A transaction stays in the pool until it is executed. So what a reorganisation undoes is simply due again.
std::vector<Bytes> Hosting::unplaced(const chain::Ledger& ledger) {
  if (intake_.pool.due() == 0) return {};
  std::set<std::string_view> placed;
  for (std::uint64_t height = settled() + 1; height <= ledger.height(); ++height) {
    for (const Bytes& each : ledger.known_at(height).block.body) placed.insert(each.view());
  }
  const auto is_placed = [&placed](const model::Transaction& each) {
    return placed.contains(each.raw.view());
  };
  std::vector<Bytes> body;
  for (const model::Transaction* each : intake_.pool.offer(
           executor_.head()->header.gas_limit, model::most_in_bundle, model::most_bundle_bytes, is_placed))
    body.push_back(each->raw);
  return body;
}

// No transaction begins so (EIP-191), and what is signed for one chain proves nothing on another.
Hash Hosting::digest_of(std::string_view text) const {
  return model::keccak(std::string("\x19Quorate").append(setup_.charter.hash.view()).append(text));
}

Bytes Hosting::sign(NodeId as, std::string_view text) const {
  if (!setup_.key || as != identity_) return {};
  const model::Signature made = setup_.key->sign(digest_of(text));
  return Bytes::adopt(arguments({made.r, made.s}) + (made.odd ? '\1' : '\0'));
}

bool Hosting::verify(const chain::Stake& by, std::string_view text, const Bytes& signature) const {
  const std::string_view bytes = signature.view();
  if (!is_key_of(by) || bytes.size() != signature_size || (bytes.back() != '\0' && bytes.back() != '\1'))
    return false;
  const model::Signature read{result_at(bytes, 0), result_at(bytes, 1), bytes.back() == '\1'};
  return read.low() && signer_of(digest_of(text), read) == Address::of(by.key.view());
}

bool Hosting::at_stake(const Bytes& key) const {
  const Holder holder = holder_in(model::Store::View(executor_.store(), settled()), Address::of(key.view()));
  return holder.stake || holder.leaving;
}

}  // namespace quorate::ledger
