#include "ethereum/ledger/swap.h"

#include <algorithm>

#include "crypto/sha256.h"
#include "ethereum/ledger/contracts/compiled.h"
#include "ethereum/model/evm/machine.h"
#include "ethereum/model/evm/rlp.h"

namespace quorate::ledger {
namespace {

constexpr std::string_view journal_mark = "QUORATE-SWAP-1\n";
constexpr std::uint64_t gas_to_lock = 500'000;
constexpr std::uint64_t gas_to_end = 150'000;  // never estimated: that would show the secret to a node
constexpr std::uint64_t nonces_searched = 64;

Swap::Progress back() { return {Swap::End::undone, "not swapped; the ether is back"}; }

Hash hash_of_secret(const Hash& secret) { return Hash::of(crypto::sha256(secret.view())); }

}  // namespace

std::string Journal::encoded() const {
  const auto some = [](const auto& value) { return value ? value->view() : std::string_view(); };
  model::rlp::Writer fields;
  fields.bytes(deal.partner.view())
      .number(deal.give)
      .number(deal.get)
      .number(deal.window)
      .bytes(some(deal.accept));
  fields.number(giving_chain).number(getting_chain).bytes(lock.view()).bytes(some(secret));
  return std::string(journal_mark) + fields.number(partners_nonce).bytes(some(revealed_at)).items();
}

std::optional<Journal> Journal::decode(std::string_view text) {
  if (!text.starts_with(journal_mark)) return std::nullopt;
  bool sound = true;
  model::rlp::Reader fields(text.substr(journal_mark.size()), sound);
  Journal journal{
      {fields.fixed<Address>(), fields.word(), fields.word(), fields.number(), fields.address_or_none()},
      fields.number(),
      fields.number(),
      Bytes::copy(fields.bytes())};
  if (const std::string_view secret = fields.bytes(); !secret.empty()) journal.secret = Hash::of(secret);
  journal.partners_nonce = fields.number();
  journal.revealed_at = fields.address_or_none();
  fields.end();
  const bool whole = model::decode_transaction(journal.lock) && !journal.secret != !journal.deal.accept;
  return sound && whole && journal.encoded() == text ? std::optional(journal) : std::nullopt;
}

struct Swap::Lock {
  enum class State : std::uint8_t { open, claimed, refunded };
  Address address;
  Address payer;
  Address payee;
  Hash hash;
  std::uint64_t deadline = 0;
  State state = State::open;
  Hash secret;
  Word amount;
};

Swap::Swap(const model::SecretKey& key, Venue& giving, Venue& getting, Journal journal,
           std::function<void(const Journal&)> keep)
    : key_(key),
      self_(key.address()),
      giving_{giving},
      getting_{getting},
      journal_(std::move(journal)),
      keep_(std::move(keep)) {}

// Whoever made it could fill its storage at will. So it is judged by its code and by what it holds now.
std::optional<Swap::Lock> Swap::lock_at(const Side& side, const Address& address) {
  if (side.venue.code(address) != compiled::lock) return std::nullopt;
  const std::string told = side.venue.call(address, call_of("look()"));
  const auto at = [&told](std::size_t index) { return result_at(told, index); };
  if (told.size() != 7 * Hash::size) return std::nullopt;
  return Lock{address,
              Address::of(at(0)),
              Address::of(at(1)),
              Hash::of(at(2)),
              at(3).clamped(),
              static_cast<Lock::State>(at(4).low()),
              Hash::of(at(5)),
              at(6)};
}

// The same each time, until one of the account's transactions is final.
Bytes Swap::transaction(const Side& side, const std::optional<Address>& to, std::string data,
                        const Word& value) const {
  return signed_by(key_, {.chain_id = side.now.chain_id,
                          .nonce = side.venue.nonce(self_),
                          .fee_cap = side.now.gas_price,
                          .gas = to ? gas_to_end : gas_to_lock,
                          .to = to,
                          .value = value,
                          .data = Bytes::adopt(std::move(data))})
      .raw;
}

void Swap::claim(const Side& side, const Lock& lock, const Hash& secret) const {
  side.venue.send(transaction(side, lock.address, call_of("claim(bytes32)", {secret.word()})));
}

Swap::Progress Swap::step(std::uint64_t clock, const Hash& random) {
  const auto look_at_both = [&] {
    getting_.now = getting_.venue.look();
    now_ = std::max({clock, giving_.now.time, getting_.now.time});
  };
  const auto strange = [] {
    return Progress{End::undone,
                    "these are not the ledgers of the journal. Run it again with those, each in its place"};
  };
  giving_.now = giving_.venue.look();
  if (journal_.lock.empty()) {
    look_at_both();
    return begin(random);
  }
  if (giving_.now.chain_id != journal_.giving_chain) return strange();
  const model::Transaction locking = *model::decode_transaction(journal_.lock);
  if (giving_.venue.nonce(self_) <= locking.nonce) {
    giving_.venue.send(journal_.lock);
    return {End::none, "locking"};
  }
  const auto own = lock_at(giving_, model::created_address(self_, locking.nonce));
  if (!own || !locking.data.view().ends_with(arguments({own->payee.word(), own->hash.word(), own->deadline})))
    return {End::undone, "nothing was locked: the transaction has failed, or another took its nonce"};
  // The other ledger may be gone for good.
  if (own->state == Lock::State::open && giving_.now.time >= own->deadline) {
    giving_.venue.send(transaction(giving_, own->address, call_of("refund()")));
    return {End::none, "taking the ether back"};
  }
  if (own->state == Lock::State::refunded && !journal_.revealed_at) return back();
  look_at_both();
  if (getting_.now.chain_id != journal_.getting_chain) return strange();
  return journal_.secret ? lead(*own) : follow(*own);
}

// Why this party would not get its ether from that lock, if it needs so many windows for that. Empty: it
// would.
std::string Swap::flaw_of(const Lock& theirs, std::uint64_t windows_left) const {
  const Deal& deal = journal_.deal;
  if (theirs.state != Lock::State::open) return "it is over";
  if (theirs.payee != self_ || theirs.payer != deal.partner) return "it is between other accounts";
  if (theirs.amount < deal.get) return "it holds less than this party is to get";
  return theirs.deadline < now_ + windows_left * deal.window ? "its deadline is too near" : "";
}

Swap::Progress Swap::begin(const Hash& random) {
  const Deal& deal = journal_.deal;
  const auto refuse = [](const std::string& why) {
    return Progress{End::undone, "nothing was locked: " + why};
  };
  if (giving_.now.chain_id == getting_.now.chain_id)
    return refuse("both ledgers have one chain id, so a transaction for one would also count on the other");
  if (giving_.venue.balance(self_) < deal.give + giving_.now.gas_price * (gas_to_lock + 2 * gas_to_end))
    return refuse("the account lacks that ether and the gas");
  if (getting_.venue.balance(self_) < getting_.now.gas_price * (2 * gas_to_end))
    return refuse("the account can not pay the gas of its claim on the other ledger");
  if (std::min(giving_.now.time, getting_.now.time) + deal.window < now_)
    return {End::none, "waiting: the time of a ledger is more than a window behind"};
  Journal next = journal_;
  Hash hash = hash_of_secret(random);
  std::uint64_t deadline = now_ + 6 * deal.window;
  if (deal.accept) {
    const auto theirs = lock_at(getting_, *deal.accept);
    if (!theirs) return refuse("the other ledger has no final lock at that address");
    if (const std::string flaw = flaw_of(*theirs, 4); !flaw.empty())
      return refuse("that lock will not do, for " + flaw);
    hash = theirs->hash;
    deadline = std::min(theirs->deadline - 2 * deal.window, now_ + 4 * deal.window);
    const std::uint64_t used = giving_.venue.nonce(self_);
    for (std::uint64_t nonce = used - std::min(used, nonces_searched); nonce < used; ++nonce) {
      const auto earlier = lock_at(giving_, model::created_address(self_, nonce));
      if (earlier && earlier->hash == hash) return refuse("this account has accepted that offer before");
    }
  } else {
    next.secret = random;
    next.partners_nonce = getting_.venue.nonce(deal.partner);
  }
  next.giving_chain = giving_.now.chain_id;
  next.getting_chain = getting_.now.chain_id;
  const std::string terms = arguments({deal.partner.word(), hash.word(), deadline});
  next.lock = transaction(giving_, std::nullopt, std::string(compiled::lock_creation) + terms, deal.give);
  keep_(next);
  journal_ = std::move(next);
  return {End::none, "locking"};
}

// The one who offers has the secret. It shows that only while its claim has a whole window to become final.
Swap::Progress Swap::lead(const Lock& own) {
  std::string waiting = "waiting for the partner's lock";
  if (!journal_.revealed_at && own.state == Lock::State::open) {
    const std::uint64_t used = getting_.venue.nonce(journal_.deal.partner);
    for (std::uint64_t nonce = std::max(journal_.partners_nonce, used - std::min(used, nonces_searched));
         nonce < used && !journal_.revealed_at; ++nonce) {
      const auto theirs = lock_at(getting_, model::created_address(journal_.deal.partner, nonce));
      if (!theirs || theirs->hash != own.hash) continue;
      std::string flaw = flaw_of(*theirs, 1);
      if (own.deadline < now_ + 2 * journal_.deal.window) flaw = "it has come too late";
      if (!flaw.empty()) {
        waiting = "the partner's lock will not do, for " + flaw + "; waiting for the deadline";
        continue;
      }
      Journal next = journal_;
      next.revealed_at = theirs->address;
      keep_(next);
      journal_ = std::move(next);
    }
  }
  const auto theirs = journal_.revealed_at ? lock_at(getting_, *journal_.revealed_at) : std::nullopt;
  if (journal_.revealed_at && !theirs) return {End::none, "waiting for a node that has the partner's lock"};
  if (theirs && theirs->state == Lock::State::claimed) {
    if (own.state == Lock::State::claimed) return {End::swapped, "swapped"};
    if (own.state == Lock::State::refunded)
      return {End::lost,
              "this party was paid, and the partner was not: its lock has ended. Pay the partner by hand"};
    claim(giving_, own, *journal_.secret);  // so it happens on both ledgers, also if the partner has stopped
    return {End::none, "paid; paying the partner"};
  }
  if (theirs && theirs->state == Lock::State::open && getting_.now.time < theirs->deadline) {
    claim(getting_, *theirs, *journal_.secret);
    return {End::none, "claiming"};
  }
  if (own.state == Lock::State::claimed)
    return {End::lost, "the claim came too late, and the partner has used its secret"};
  if (own.state == Lock::State::refunded) return back();
  if (theirs) return {End::none, "the claim came too late; waiting for the deadline"};
  return {End::none, waiting, own.address};
}

Swap::Progress Swap::follow(const Lock& own) {
  if (own.state != Lock::State::claimed) return {End::none, "waiting for the partner's claim"};
  const auto theirs = lock_at(getting_, *journal_.deal.accept);
  if (!theirs) return {End::none, "waiting for a node that has the partner's lock"};
  if (theirs->state == Lock::State::claimed) return {End::swapped, "swapped"};
  if (theirs->state == Lock::State::refunded || getting_.now.time >= theirs->deadline)
    return {End::lost, "the partner was paid, and its lock has ended before this party's claim"};
  claim(getting_, *theirs, own.secret);
  return {End::none, "claiming"};
}

}  // namespace quorate::ledger
