// What a verifier reads of a log: receipts, keys, checkpoints, evidence and the paths of tiles; and the
// motions of a member that lies. Nothing but the real write may pass as one.
#include "fuzz.h"
#include "proof/test_log.h"

namespace {

const quorate::proof::testing::TestLog& log_of_nine() {
  static const auto made = [] {
    auto test = std::make_unique<quorate::proof::testing::TestLog>(0);
    test->append(9);
    return test;
  }();
  return *made;
}

void read_as_verifier(std::string_view text) {
  namespace proof = quorate::proof;
  using quorate::fuzz::require;
  const auto& real = log_of_nine();
  static const proof::Keys trusted = real.keys();
  if (const auto receipt = proof::parse_receipt(text)) {
    require(to_text(*receipt) == text, "a receipt has one spelling");
    if (check_receipt(*receipt, trusted))
      require(receipt->command == "c" + std::to_string(receipt->index), "a receipt is of a real command");
  }
  if (const auto note = proof::parse_note(text)) require(to_text(*note) == text, "a note has one spelling");
  if (const auto certificate = proof::check_checkpoint(text, trusted))
    require(certificate->checkpoint == real.log.checkpoint(9), "a certificate is of the real tree");
  if (const auto keys = proof::parse_keys(text)) {
    require(proof::parse_keys(to_text(*keys)) == keys, "keys are read as they are written");
    require(follow(trusted, *keys).value_or(trusted) == trusted, "nobody endorsed other keys");
  }
  require(!proof::check_fork(text, trusted), "the log has not forked");
  (void)proof::Auditor(trusted).resume(text);
  if (const auto tile = proof::parse_tile_path(text)) (void)real.log.tree().read(*tile);
}

}  // namespace

QUORATE_FUZZ(receipt) {
  namespace proof = quorate::proof;
  read_as_verifier(input);
  read_as_verifier(proof::tidied(input));
  if (!proof::is_motion(input)) return;
  proof::testing::TestLog test(0);
  const proof::Keys before = test.keys();
  test.among_liars = proof::testing::nodes({1, 2, 3});
  test.log.move(quorate::Bytes::copy(input), {quorate::NodeId(1), test.applied, test.among_liars}, test.txn);
  quorate::fuzz::require(test.keys() == before, "one member changes no signers");
}
