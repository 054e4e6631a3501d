#include <gmock/gmock.h>

#include "proof/test_log.h"

namespace quorate::proof::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

template <class T>
std::string objection(const Parsed<T>& parsed) {
  return parsed ? "none" : parsed.error();
}

TEST(Tiles, HaveOnePathEach) {
  EXPECT_EQ(tile_path({0, 1234067}), "tile/0/x001/x234/067");
  EXPECT_EQ(parse_tile_path("tile/3/x001/000.p/17"), (Tile{3, 1000, 17}));
  EXPECT_EQ(parse_tile_path("tile/entries/005"), (Tile{0, 5, 256, true}));
  for (const char* path : {"", "tile/", "tile/0", "tile/0/5", "tile/00/005", "tile/64/005", "tile/0/x000/005",
                           "tile/0/005/", "tile/0/005.p/0", "tile/0/005.p/256", "tile/0/005.p/01",
                           "tile/0/../005", "tile/0/x999/x999/x999/x999/x999/x999/999"})
    EXPECT_FALSE(parse_tile_path(path)) << path;
}

// The example in the documentation of Go's sumdb/note.
TEST(Notes, AreThoseOfGo) {
  const std::string text =
      "If you think cryptography is the answer to your problem,\nthen you don't know what your problem "
      "is.\n\n"
      "— PeterNeumann "
      "x08go/ZJkuBS9UG/SffcvIAQxVBtiFupLLr8pAcElZInNIuGUgYN1FFYC2pZSNXgKvqfqdngotpRZb6KE6RyyBwJnAM=\n";
  const std::string key = from_base64("ARpc2QcUPDhMQegwxbzhKqiBfsVkmqq/LDE4izWy10TW").value().substr(1);
  const Note note = parse_note(text).value();
  EXPECT_EQ(verifier_key("PeterNeumann", key),
            "PeterNeumann+c74f20a3+ARpc2QcUPDhMQegwxbzhKqiBfsVkmqq/LDE4izWy10TW");
  EXPECT_EQ(note.signatures.at(0).key_id, key_id("PeterNeumann", key));
  EXPECT_TRUE(is_signed(note.text, key, note.signatures.at(0).bytes));
  EXPECT_EQ(to_text(note), text);
}

TEST(Checkpoints, NeedAQuorumOfDifferentMembers) {
  TestLog test(0);
  test.append(5);
  const Keys keys = test.keys();
  EXPECT_THAT(check_checkpoint(test.signed_by({3, 1}), keys).value().signers, ElementsAre(1, 3));
  EXPECT_THAT(check_checkpoint(test.signed_by({1, 9, 2}), keys).value().signers, ElementsAre(1, 2));
  EXPECT_THAT(objection(check_checkpoint(test.signed_by({1}), keys)), HasSubstr("signed by 1 of set 1"));
  EXPECT_THAT(objection(check_checkpoint(test.signed_by({1, 1}), keys)), HasSubstr("signed by 1 of set 1"));
  EXPECT_THAT(objection(check_checkpoint(test.signed_by({1, 9}), keys)), HasSubstr("signed by 1 of set 1"));
  Note forged = parse_note(test.signed_by({1, 2, 3})).value();
  forged.signatures[2].bytes = forged.signatures[0].bytes;
  EXPECT_THAT(objection(check_checkpoint(to_text(forged), keys)), HasSubstr("member 3 is false"));
}

TEST(Receipts, BearNoChangedByte) {
  TestLog test(0);
  test.append(11);
  const Keys keys = test.keys();
  const std::string text = to_text(test.receipt(6));
  EXPECT_EQ(parse_receipt(text), test.receipt(6));
  EXPECT_EQ(objection(check_receipt(test.receipt(6), keys)), "none");
  for (std::size_t at = 0; at < text.size(); ++at) {
    std::string changed = text;
    changed[at] ^= 1;
    const auto receipt = parse_receipt(changed);
    ASSERT_FALSE(receipt && check_receipt(*receipt, keys)) << at;
  }
}

TEST(Receipts, OutliveAnEditor) {
  TestLog test(0);
  test.append(1);
  for (const std::string& text : {to_text(test.receipt(0)), test.log.keys()}) {
    std::string edited = "\xef\xbb\xbf\r\n";
    for (const char c : text) edited += c == '\n' ? std::string(" \r\n") : std::string(1, c);
    EXPECT_EQ(tidied(edited + "\r\n"), text);
    EXPECT_EQ(tidied(text.substr(0, text.size() - 1)), text);
  }
}

TEST(Keys, AreFollowedFromTheFirstSet) {
  TestLog test(0);
  const Keys first = test.keys();
  test.append(3);
  const Receipt early = test.receipt(1);
  for (const std::uint64_t added : {4U, 5U}) {
    test.enrol(added);
    test.nominate({added - 2, added - 1, added});
    test.endorse(added - 2);
    test.endorse(added - 1);
  }
  test.append(3);
  test.signing = {4, 5};
  EXPECT_EQ(check_receipt(test.receipt(4), first).value().set.number, 3U);
  EXPECT_EQ(check_receipt(early, test.keys()).value().set.number, 1U);
  EXPECT_EQ(objection(check_receipt(test.receipt(4), {test.keys().back()})), "none");

  // Those who left sign nothing more for who knows that they left.
  test.signing = {1, 2};
  Receipt late = test.receipt(4);
  late.keys = to_text(first);
  EXPECT_THAT(objection(check_receipt(late, test.keys())), HasSubstr("signed by 0 of set 3"));

  Keys weak = test.keys();
  weak[1].signatures.pop_back();
  EXPECT_THAT(objection(follow(first, weak)), HasSubstr("endorsed by 1 of set 1, and needs 2"));
  Keys other = test.keys();
  other[1].set.keys[4] = key_of(9).public_bytes();
  EXPECT_THAT(objection(follow(first, other)), HasSubstr("is false"));
  EXPECT_THAT(objection(follow(test.keys(), other)), HasSubstr("another than the trusted one"));
  EXPECT_THAT(objection(follow(first, {test.keys().back()})), HasSubstr("does not follow"));
}

}  // namespace
}  // namespace quorate::proof::testing
