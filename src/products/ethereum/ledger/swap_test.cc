#include "ethereum/ledger/swap.h"

#include <gmock/gmock.h>

#include "core/rng.h"
#include "crypto/sha256.h"
#include "ethereum/ledger/contracts/compiled.h"
#include "ethereum/model/execution.h"
#include "ethereum/model/test_support.h"

namespace quorate::ledger {
namespace {

using End = Swap::End;
constexpr std::uint64_t window = 100;
constexpr std::uint64_t begin = 1'000'000;

// What is sent becomes final in the next block, unless a reorganisation loses it.
class Market final : public Venue {
 public:
  explicit Market(std::uint64_t chain_id) : ledger_(genesis(chain_id)) {}

  void pass(std::uint64_t time, bool loses) {
    if (loses) sent_.clear();
    ledger_.apply(model::Bundle{time, std::exchange(sent_, {})}.command());
  }
  Now look() override {
    if (gone) throw std::runtime_error("gone");
    return {ledger_.model.chain_id(), ledger_.model.time(), 0};
  }
  std::uint64_t nonce(const Address& account) override {
    return ledger_.state().account(account).nonce.low();
  }
  Word balance(const Address& account) override { return ledger_.state().account(account).balance; }
  std::string code(const Address& contract) override {
    const Word hash = ledger_.state().account(contract).code_hash;
    return hash ? std::string(ledger_.state().code(hash)->bytes()) : "";
  }
  std::string call(const Address& contract, const std::string& data) override {
    const auto state = ledger_.state();
    model::World world(state);
    models::Pace pace;
    model::Machine machine({}, pace);
    const model::Transaction asking{.gas = 1'000'000, .to = contract, .data = Bytes::copy(data)};
    models::Steps<model::Execution> steps(execute(machine, world, asking));
    steps.go_on();
    return steps.result().output;
  }
  void send(const Bytes& transaction) override {
    sent_.push_back(transaction);
    seen += transaction.view();
  }

  bool gone = false;
  std::string seen;  // by anybody who watches its nodes

 private:
  static model::Genesis genesis(std::uint64_t chain_id) {
    model::Genesis made = model::development_genesis();
    made.chain_id = chain_id;
    made.header.base_fee = 0;
    return made;
  }
  model::testing::TestLedger ledger_;
  std::vector<Bytes> sent_;
};

// It is started anew from its journal for each step.
struct Party {
  model::SecretKey key;
  Market& giving;
  Market& getting;
  Deal deal;
  std::string journal = {};
  Swap::Progress last = {};

  void step(std::uint64_t clock) {
    if (last.end != End::none) return;
    Swap swap(key, giving, getting, Journal::decode(journal).value_or(Journal{deal}),
              [this](const Journal& next) { journal = next.encoded(); });
    last = swap.step(clock, model::keccak("the secret"));
  }
};

// Alice offers 5 wei of the first ledger for 7 of the second.
class Swapping : public testing::Test {
 protected:
  Swapping() {
    pass();
    while (!alice.last.offered) pass(&alice);
    bob.deal.accept = alice.last.offered;
  }

  void pass(Party* one = nullptr, Party* other = nullptr) {
    for (Party* each : {one, other}) {
      if (each != nullptr) each->step(clock);
    }
    clock += window / 10;
    for (Market* each : {&first, &second}) each->pass(clock, loses());
  }
  void run(Party* one, Party* other = nullptr) {
    while (clock < begin + 8 * window) pass(one, other);
  }
  // What Bob has got on the first ledger, and Alice on the second.
  std::pair<Word, Word> paid() {
    const Word at_first = model::power(10, 22);
    const auto gain = [&](const Word& balance) { return std::max(balance, at_first) - at_first; };
    return {gain(first.balance(bob.key.address())), gain(second.balance(alice.key.address()))};
  }
  void bob_locks(const Address& payee, const Word& amount, std::uint64_t deadline,
                 std::string_view code = compiled::lock_creation,
                 const std::string& secret = std::string(model::keccak("the secret").view())) {
    const Word hash = Word::of(crypto::sha256(secret));
    const std::string data = std::string(code) + arguments({payee.word(), hash, deadline});
    second.send(signed_by(bob.key, {.chain_id = 2,
                                    .nonce = second.nonce(bob.key.address()),
                                    .gas = 500'000,
                                    .value = amount,
                                    .data = Bytes::copy(data)})
                    .raw);
    pass();
  }

  const std::pair<Word, Word> both{5, 7}, neither{0, 0};
  std::function<bool()> loses = [] { return false; };
  std::uint64_t clock = begin;
  Market first{1}, second{2};
  const std::vector<model::SecretKey> keys = model::development_keys();
  Party alice{keys[0], first, second, {keys[1].address(), 5, 7, window, {}}};
  Party bob{keys[1], second, first, {keys[0].address(), 7, 5, window, {}}};
};

TEST_F(Swapping, HappensOnBothAlsoWhereTransactionsAreUndone) {
  Rng rng(1);
  loses = [&rng] { return rng.chance(0.5); };
  run(&alice, &bob);
  EXPECT_EQ(paid(), both);
  EXPECT_EQ(alice.last.end, End::swapped);
  EXPECT_EQ(bob.last.end, End::swapped);
}

TEST_F(Swapping, HappensOnBothIfThePartnerStopsBehindItsLock) {
  while (second.nonce(bob.key.address()) == 0) pass(&bob);
  run(&alice);
  EXPECT_EQ(paid(), both);
}

TEST_F(Swapping, HappensOnBothIfTheOfferingPartyStopsBehindItsClaim) {
  while (second.nonce(alice.key.address()) == 0) pass(&alice, &bob);
  run(&bob);
  EXPECT_EQ(paid(), both);
}

TEST_F(Swapping, HappensOnNeitherIfTheOfferingPartyComesBackLate) {
  while (clock < begin + 3 * window + window / 2) pass(&bob);
  run(&alice, &bob);
  EXPECT_EQ(paid(), neither);
  EXPECT_EQ(alice.last.end, End::undone);
  EXPECT_EQ(bob.last.end, End::undone);
  EXPECT_EQ(first.balance(alice.key.address()), model::power(10, 22));
  EXPECT_EQ(second.balance(bob.key.address()), model::power(10, 22));
}

TEST_F(Swapping, TheEtherComesBackWhileTheOtherLedgerIsGone) {
  second.gone = true;
  while (clock < begin + 7 * window) pass();
  run(&alice);
  EXPECT_EQ(alice.last.end, End::undone);
  EXPECT_EQ(first.balance(alice.key.address()), model::power(10, 22));
}

TEST_F(Swapping, ALockThatTookTheNonceIsNotTakenForTheOwnOne) {
  Party twin{bob.key, second, first, {alice.key.address(), 1, 1, window, {}}};
  pass(&twin, &bob);
  pass(&twin);
  run(&bob);
  EXPECT_THAT(bob.last.words, testing::HasSubstr("another took its nonce"));
}

TEST_F(Swapping, TheSecretIsKeptFromALockThatCheats) {
  std::string other_code(compiled::lock_creation);
  other_code.back() ^= 1;
  bob_locks(alice.key.address(), 6, clock + 3 * window);
  bob_locks(bob.key.address(), 7, clock + 3 * window);
  bob_locks(alice.key.address(), 7, clock + window / 2);
  bob_locks(alice.key.address(), 7, clock + 3 * window, other_code);
  run(&alice);
  EXPECT_EQ(alice.last.end, End::undone);
  EXPECT_FALSE(second.seen.contains(model::keccak("the secret").view()));
  EXPECT_EQ(first.balance(alice.key.address()), model::power(10, 22));
}

TEST_F(Swapping, TheSecretIsKeptFromALockUnderAnotherHash) {
  bob_locks(alice.key.address(), 7, clock + 3 * window, compiled::lock_creation, "another");
  run(&alice);
  EXPECT_EQ(alice.last.end, End::undone);
  EXPECT_FALSE(second.seen.contains(model::keccak("the secret").view()));
}

TEST_F(Swapping, OnlyASecretOf32BytesOpensALock) {
  for (const std::size_t size : {31U, 33U, 32U}) {
    const std::string secret(size, 's');
    const Address lock = model::created_address(bob.key.address(), second.nonce(bob.key.address()));
    bob_locks(alice.key.address(), 7, clock + window, compiled::lock_creation, secret);
    second.send(signed_by(alice.key, {.chain_id = 2,
                                      .nonce = second.nonce(alice.key.address()),
                                      .gas = 500'000,
                                      .to = lock,
                                      .data = Bytes::copy(call_of("claim(bytes32)") + secret)})
                    .raw);
    pass();
    EXPECT_EQ(second.balance(lock), size == 32 ? 0 : 7) << size;
  }
}

TEST_F(Swapping, AnOfferIsAcceptedOnceAndOnlyAsAgreed) {
  const auto answer = [this](auto change) {
    Party other{bob.key, second, first, bob.deal};
    change(other.deal);
    other.step(clock);
    return other.last.words;
  };
  EXPECT_THAT(answer([](Deal& deal) { deal.get = 6; }), testing::HasSubstr("holds less"));
  EXPECT_THAT(answer([](Deal& deal) { deal.window *= 2; }), testing::HasSubstr("too near"));
  EXPECT_THAT(answer([](Deal& deal) { deal.partner = {}; }), testing::HasSubstr("other accounts"));
  EXPECT_THAT(answer([](Deal& deal) { deal.accept = Address(); }), testing::HasSubstr("no final lock"));
  while (second.nonce(bob.key.address()) == 0) pass(&bob);
  EXPECT_THAT(answer([](Deal&) {}), testing::HasSubstr("accepted that offer before"));
}

TEST_F(Swapping, AJournalThatIsCutIsRefused) {
  for (std::size_t size = 0; size < alice.journal.size(); ++size)
    EXPECT_FALSE(Journal::decode(alice.journal.substr(0, size))) << size;
}

}  // namespace
}  // namespace quorate::ledger
