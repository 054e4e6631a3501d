#include "ethereum/api/genesis_file.h"

#include <gmock/gmock.h>

#include "ethereum/api/text.h"

namespace quorate::api::ethereum {
namespace {

const std::string rich(40, 'a');

std::string file_with(const std::string& config, const std::string& rest) {
  return R"({"config": {"chainId": 7, "londonBlock": 0, "cancunTime": 0)" + config +
         R"(}, "gasLimit": "0x1c9c380")" + rest + "}";
}

TEST(GenesisFile, EachSpellingGivesTheSame) {
  const auto one = parse_genesis(file_with(
      "",
      R"(, "alloc": {")" + rich + R"(": {"balance": "255", "code": "0x00", "storage": {"0x01": "0x02"}}})"));
  const auto other = parse_genesis(
      "\xef\xbb\xbf" +
      file_with(R"(, "pragueTime": null)",
                ",\r\n\"baseFeePerGas\": 1000000000, \"alloc\": {\"0x" + std::string(40, 'A') +
                    R"(": {"balance": "0x0FF", "code": "00", "storage": {"0x0001": "0x0002"}}})"));
  ASSERT_TRUE(one && other);
  EXPECT_EQ(one->encoded(), other->encoded());
  EXPECT_EQ(one->accounts.begin()->second.balance, 255);
  EXPECT_EQ(model::Genesis::decode(one->encoded())->encoded(), one->encoded());
}

TEST(GenesisFile, ARefusalNamesTheField) {
  const auto account = [](const std::string& fields) {
    return file_with("", R"(, "alloc": {")" + rich + "\": " + fields + "}");
  };
  const std::string most = R"({"balance": "0x)" + std::string(64, 'f') + "\"}";
  const std::pair<std::string, const char*> cases[] = {
      {"{", "no JSON"},
      {"[]", "the file must be an object"},
      {R"({"config": {"chainId": 7}})", "config.cancunTime is missing"},
      {file_with(R"(, "pragueTime": 0)", ""), "config.pragueTime is not supported"},
      {file_with(R"(, "berlinBlock": 5)", ""), "config.berlinBlock must be 0"},
      {file_with(R"(, "clique": {})", ""), "config.clique must be removed"},
      {file_with(R"(, "quorate": {"dismissals": [{"block": 0}]})", ""), "dismissals[0].block must not be 0"},
      {file_with(R"(, "quorate": {"dismissals": [{"block": 9}]})", ""), "validators must list an address"},
      {file_with("", R"(, "gaslimit": 1)"), "gaslimit is not supported"},
      {file_with("", R"(, "gasLimit": "0x1fffffffffffff")"), "gasLimit must be from"},
      {file_with("", R"(, "excessBlobGas": 1)"), "excessBlobGas must be 0"},
      {file_with("", R"(, "alloc": {"0x12": {}})"), "alloc.0x12 is no address"},
      {account(R"({"balance": 1e22})"), "balance must be a whole number"},
      {account(R"({"balance": 1, "privateKey": "0x01"})"), "privateKey is not supported"},
      {account(R"({"balance": 1, "storage": {"0x01": "0x01"}})"), "storage and no code"},
      {account(most + ", \"0x" + rich + "\": " + most), "is there twice"},
      {account(most + ", \"" + std::string(40, 'b') + "\": " + most), "add up to more"}};
  for (const auto& [file, words] : cases) {
    const auto read = parse_genesis(file);
    ASSERT_FALSE(read) << file;
    EXPECT_THAT(read.error(), ::testing::HasSubstr(words));
  }
}

TEST(EthereumText, NumbersEndAt256Bits) {
  std::string most = decimal(~Word());
  EXPECT_EQ(parse_quantity(most), ~Word());
  ++most.back();
  for (const std::string& bad :
       {most, "0x1" + std::string(64, '0'), std::string("0x"), std::string("1a"), std::string("-1")})
    EXPECT_EQ(parse_quantity(bad), std::nullopt) << bad;
  EXPECT_EQ(checksummed(model::development_keys()[0].address()),
            "0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266");
}

}  // namespace
}  // namespace quorate::api::ethereum
