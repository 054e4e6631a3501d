#include "proof/log.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "core/codec.h"
#include "crypto/key.h"
#include "proof/receipt.h"
#include "quorum/quorum.h"

namespace quorate::proof {
namespace {

constexpr std::string_view roll_row = "log/roll";
constexpr std::string_view extent_row = "log/extent";

struct Extent {
  std::uint64_t size = 0;
  std::uint64_t minimum = 0;
  Index applied;  // a release without the log moves the state on, and not this
};
BOOST_DESCRIBE_STRUCT(Extent, (), (size, minimum, applied))

std::string set_row(std::uint64_t number) { return "log/set" + big_endian(number, 8); }

template <class T>
std::optional<T> read_row(const storage::Reader& state, std::string_view key) {
  std::string value;
  if (!state.get(storage::Table::system, key, value)) return std::nullopt;
  auto decoded = codec::decode<T>(Bytes::adopt(std::move(value)));
  if (!decoded) return std::nullopt;
  return *std::move(decoded);
}

}  // namespace

Bytes command_of(const Motion& motion) { return Bytes::adopt('\0' + codec::encode(motion).str()); }

std::string origin_name(std::string_view name) {
  constexpr std::size_t longest = 64;
  constexpr std::string_view plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";
  std::string made(name.empty() ? "_" : name.substr(0, longest));
  std::ranges::replace_if(made, [&](char c) { return !plain.contains(c); }, '_');
  return made;
}

void Log::open(const storage::Reader& state, Index applied) {
  state_ = &state;
  auto roll = read_row<Roll>(state, roll_row);
  const auto extent = read_row<Extent>(state, extent_row);
  has_roll_ = roll.has_value();
  roll_ = std::move(roll).value_or(Roll{});
  note_roll();
  const bool whole = tree_.open(state, extent ? extent->size : 0, extent ? extent->minimum : 0);
  salts_ = salts(tree_.size() / 2);
  flaw_.clear();
  if (!whole || begun() != extent.has_value()) {
    flaw_ = "rows of its verifiable log are missing";
  } else if (extent && extent->applied != applied) {
    flaw_ = "a release without verifiable logs has applied commands to its state, so its log lacks them";
  }
}

// No single member can make the others prune.
void Log::note_roll() {
  ++changes_;
  keep_ = 0;
  if (!roll_.signers) return;
  for (const auto& [member, told] : roll_.members) {
    if (roll_.signers->keys.contains(member))
      keep_ = std::max(keep_, told.keep == 0 ? UINT64_MAX : told.keep);
  }
}

void Log::move(const Bytes& command, const Mover& by, storage::Transaction& txn) {
  auto motion = codec::decode<Motion>(command.slice(1));
  if (!motion) return;
  std::visit([&](auto& each) { carry_out(std::move(each), by, txn); }, *motion);
  if (!begun() && roll_.members.empty()) return;
  has_roll_ = true;
  txn.put(storage::Table::system, roll_row, codec::encode(roll_));
  note_roll();
}

void Log::carry_out(Enrol motion, const Mover& by, storage::Transaction& /*txn*/) {
  const bool votes = !begun();
  if (motion.key.size() != crypto::Key::size) return;
  if (votes && (motion.secret.empty() || motion.name != origin_name(motion.name))) return;
  Enrol& known = roll_.members[by.member.value];
  // A liar could fill the state with sets of signers.
  if (!by.among_liars || known.key.empty()) known.key = std::move(motion.key);
  known.keep = motion.keep;
  if (!votes) return;
  known.name = motion.name;
  roll_.secret = view(crypto::digest_of({roll_.secret, motion.secret}));
  if (by.among_liars) {
    const auto seconds = std::ranges::count_if(*by.among_liars, [&](NodeId voter) {
      const auto its = roll_.members.find(voter.value);
      return its != roll_.members.end() && its->second.name == motion.name;
    });
    if (std::cmp_less_equal(seconds, quorum::byzantine_faults(by.among_liars->size()))) return;
  }
  // Chance keeps it apart from every log that the same backup has begun, or will.
  const Hash unique = crypto::digest_of({"origin", roll_.secret});
  roll_.origin = fmt::format("quorate/{}/{}", motion.name, in_hex(view(unique).substr(0, 12)));
  roll_.begun = by.at;
}

std::optional<Signers> Log::due(const std::vector<NodeId>& voters, bool byzantine) const {
  Signers set{.origin = roll_.origin,
              .number = roll_.signers ? roll_.signers->number + 1 : 1,
              .from = roll_.signers ? tree_.size() : 0,
              .quorum = byzantine ? quorum::byzantine_quorum(voters.size()) : quorum::majority(voters.size()),
              .voters = voters.size(),
              .keys = {}};
  for (const NodeId voter : voters) {
    if (const auto its = roll_.members.find(voter.value); its != roll_.members.end())
      set.keys[voter.value] = its->second.key;
  }
  if (!begun() || voters.empty() || set.keys.size() < set.quorum) return std::nullopt;
  const auto& latest = roll_.nominated ? roll_.nominated : roll_.signers;
  if (latest && latest->keys == set.keys && latest->quorum == set.quorum && latest->voters == set.voters)
    return std::nullopt;
  return set;
}

// Under other protocols, a replica that joined or lost its state may not know the members of the time. So
// there the mover names them.
void Log::carry_out(Nominate motion, const Mover& by, storage::Transaction& txn) {
  if (motion.nominations != roll_.nominations) return;
  if (by.among_liars) motion = {motion.nominations, *by.among_liars};
  auto set = due(motion.voters, by.among_liars.has_value());
  if (!set) return;
  std::erase_if(roll_.members, [&](const auto& each) {
    return !set->keys.contains(each.first) && std::ranges::count(motion.learners, NodeId(each.first)) == 0;
  });
  ++roll_.nominations;
  roll_.nominated = std::move(set);
  roll_.endorsements.clear();
  if (!roll_.signers) hand_over(txn);
}

bool Log::beyond_endorsing() const {
  if (!roll_.nominated || !roll_.signers) return false;
  const auto stay = std::ranges::count_if(roll_.signers->keys, [this](const auto& each) {
    const auto later = roll_.nominated->keys.find(each.first);
    return later != roll_.nominated->keys.end() && later->second == each.second;
  });
  return std::cmp_less(stay, roll_.signers->endorsers());
}

void Log::carry_out(Endorse motion, const Mover& by, storage::Transaction& txn) {
  if (motion.nominations != roll_.nominations || !roll_.nominated || !roll_.signers) return;
  if (motion.signature.empty()) return beyond_endorsing() ? hand_over(txn) : void();
  const auto key = roll_.signers->keys.find(by.member.value);
  if (key == roll_.signers->keys.end()) return;
  if (!is_signed(to_text(*roll_.nominated), key->second, motion.signature)) return;
  roll_.endorsements[by.member.value] = std::move(motion.signature);
  if (roll_.endorsements.size() >= roll_.signers->endorsers()) hand_over(txn);
}

// Sets are never pruned.
void Log::hand_over(storage::Transaction& txn) {
  const Note note = roll_.signers.value_or(Signers{}).note(to_text(*roll_.nominated), roll_.endorsements);
  txn.put(storage::Table::system, set_row(roll_.nominated->number), to_text(note));
  roll_.signers = std::exchange(roll_.nominated, std::nullopt);
  roll_.endorsements.clear();
}

// One hash salts two entries.
Hash Log::salts(std::uint64_t pair) const { return crypto::digest_of({roll_.secret, big_endian(pair, 8)}); }

std::string Log::salt(std::uint64_t index) const {
  return std::string(view(salts(index / 2)).substr(index % 2 * salt_bytes, salt_bytes));
}

void Log::append(std::string_view command, std::string_view outcome, storage::Transaction& txn) {
  const std::uint64_t index = tree_.size();
  if (index % 2 == 0) salts_ = salts(index / 2);
  const auto its_salt = view(salts_).substr(index % 2 * salt_bytes, salt_bytes);
  tree_.append(entry_of(its_salt, outcome.substr(0, longest_outcome), command), keep_, txn);
}

void Log::settle(Index applied, storage::Transaction& txn) {
  if (!begun()) return;
  tree_.settle(txn);
  txn.put(storage::Table::system, extent_row, codec::encode(Extent{tree_.size(), tree_.minimum(), applied}));
}

std::uint64_t Log::rows() const {
  if (!begun()) return has_roll_ ? 1 : 0;
  return 2 + (roll_.signers ? roll_.signers->number : 0) + tree_.rows();
}

std::optional<Checkpoint> Log::checkpoint(std::uint64_t size) const {
  const auto root = begun() && size <= tree_.size() ? root_of(tree_.subtrees(), size) : std::nullopt;
  if (!root) return std::nullopt;
  return Checkpoint{roll_.origin, {size, *root}};
}

std::string Log::keys() const {
  std::string text;
  std::string set;
  for (std::uint64_t number = 1; roll_.signers && number <= roll_.signers->number; ++number) {
    if (state_->get(storage::Table::system, set_row(number), set))
      text.append(text.empty() ? "" : divider).append(set);
  }
  return text;
}

}  // namespace quorate::proof
