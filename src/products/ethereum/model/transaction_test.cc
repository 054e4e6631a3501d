#include <gtest/gtest.h>

#include "ethereum/model/test_support.h"

namespace quorate::models::ethereum::testing {
namespace {

TEST(Keccak, IsNotSha3) {
  EXPECT_EQ(keccak("").view(), unhex("c5d2460186f7233c927e7db2dcc703c0e500b653ca82273b7bfad8045d85a470"));
  EXPECT_EQ(list_root({}).view(), unhex("56e81f171bcc55a6ff8345e692c0f86e5b48e01b996cadc001622fb5e363b421"));
}

TEST(Rlp, ReadsOnlyTheShortestSpelling) {
  const auto reads = [](const std::string& digits) {
    const std::string bytes = unhex(digits);
    bool sound = true;
    rlp::Reader reader(bytes, sound);
    reader.word();
    reader.end();
    return sound;
  };
  for (const char* good : {"80", "7f", "8180", "820100"}) EXPECT_TRUE(reads(good)) << good;
  for (const char* bad : {"", "00", "817f", "820001", "b80180", "81", "c0", "8000", "bfffffffffffffffff"})
    EXPECT_FALSE(reads(bad)) << bad;
}

TEST(Transaction, IsSignedAsInTheExampleOfEip155) {
  const auto key = *SecretKey::of(Hash::of(std::string(32, '\x46')));
  const Transaction made = signed_by(key, {.type = 0,
                                           .chain_id = 1,
                                           .nonce = 9,
                                           .fee_cap = 20'000'000'000,
                                           .gas = 21'000,
                                           .to = Address::of(std::string(20, '\x35')),
                                           .value = power(10, 18)});
  EXPECT_EQ(made.raw.view(),
            unhex("f86c098504a817c800825208943535353535353535353535353535353535353535880de0b6b3a76400008025a0"
                  "28ef61340bd939bc2195fe537567866003e1a15d3c71ff63e1590620aa636276a0"
                  "67cbe9d8997f761aecb703304b3800ccf555c9f3dc64214b297fb1966a3b6d83"));
  EXPECT_EQ(sender_of(*decode_transaction(made.raw)), key.address());
}

TEST(Transaction, OfEachTypeIsReadAsItWasWritten) {
  const TestLedger ledger(genesis_with(""));
  for (std::uint8_t type = 0; type <= 2; ++type) {
    Transaction made = ledger.next(std::nullopt, 90'000, std::string(300, 'x'));
    made.type = type;
    if (type != 0) made.access_list = {{at(1), {Hash::of("a"), Hash::of("b")}}, {at(2), {}}};
    made = signed_by(ledger.key, made);
    const auto read = decode_transaction(made.raw);
    ASSERT_TRUE(read);
    EXPECT_EQ(encode(*read), made.raw);
    EXPECT_EQ(sender_of(*read), ledger.sender);
    EXPECT_EQ(decode_transaction(Bytes::adopt(made.raw.str() + '\0')).error(), Refusal::malformed);
  }
}

TEST(Transaction, WithTheTwinOfItsSignatureIsRefused) {
  TestLedger ledger(genesis_with(""));
  Transaction twin = signed_by(ledger.key, ledger.next(at(0xbb)));
  twin.signature.s = Word(~0ULL, ~1ULL, 0xbaaedce6af48a03b, 0xbfd25e8cd0364141) - twin.signature.s;
  twin.signature.odd = !twin.signature.odd;
  ASSERT_EQ(sender_of(twin), ledger.sender);
  EXPECT_EQ(ledger.send_raw(encode(twin)), Refusal::high_s);
}

TEST(Transaction, ThatBreaksARuleMakesNoBlock) {
  TestLedger ledger(genesis_with(""));
  const auto with = [&](auto change) {
    Transaction transaction = ledger.next(at(0xbb));
    change(transaction);
    return ledger.send(transaction);
  };
  EXPECT_EQ(with([](Transaction& t) { t.chain_id = 1; }), Refusal::wrong_chain);
  EXPECT_EQ(with([](Transaction& t) { t.nonce = 1; }), Refusal::nonce_too_high);
  EXPECT_EQ(with([](Transaction& t) { t.gas = 20'999; }), Refusal::intrinsic_gas);
  EXPECT_EQ(with([](Transaction& t) { t.gas = 30'000'001; }), Refusal::above_gas_limit);
  EXPECT_EQ(with([](Transaction& t) { t.fee_cap = 9; }), Refusal::below_base_fee);
  EXPECT_EQ(with([](Transaction& t) { t.tip = 101; }), Refusal::tip_above_fee_cap);
  EXPECT_EQ(with([](Transaction& t) { t.value = power(10, 22); }), Refusal::insufficient_funds);
  EXPECT_EQ(with([](Transaction& t) { t.fee_cap = Word(1) << 255; }),
            Refusal::insufficient_funds);  // wraps to 0
  EXPECT_EQ(with([](Transaction& t) { t.type = 3; }), Refusal::unsupported_type);
  EXPECT_EQ(ledger.send_raw(Bytes::adopt(unhex("cb80808252088080801b0101"))), Refusal::unprotected);
  EXPECT_EQ(ledger.send(ledger.next(std::nullopt, 1'000'000, std::string(49'153, '\0'))),
            Refusal::init_code_too_large);
  EXPECT_EQ(ledger.height(), 0);
}

}  // namespace
}  // namespace quorate::models::ethereum::testing
