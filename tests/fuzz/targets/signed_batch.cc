// Signed batches with any content, then altered and replayed. An altered batch changes nothing, no batch is
// applied twice, and a replica that restarts after each command agrees with one that never does.
#include "etcd/model/signed_batch.h"

#include <vector>

#include "choices.h"
#include "etcd/model/test_support.h"
#include "fuzz.h"
#include "protobuf.h"

namespace quorate::fuzz::signed_batch_target {
namespace {

using namespace models::etcd;

crypto::Key some_signer(Choices& choices) {
  return crypto::Key::from_seed(std::string(crypto::Key::size, choices.flip() ? 'a' : 'b')).value();
}

Bytes some_command(Choices& choices) {
  if (choices.flip()) {
    etcdserverpb::TxnRequest txn;
    txn.add_success()->mutable_request_put()->set_key("k");
    if (choices.flip()) fill(txn, choices);
    return test::encoded(Op::txn, txn);
  }
  const auto op = static_cast<Op>(choices.below(48));
  if (op < Op::set_writers || choices.flip()) return command(op, choices.text(24));
  Writers writers;
  for (auto n = choices.below(3); n > 0; --n) writers.keys.push_back(some_signer(choices).public_bytes());
  return command(Op::set_writers, codec::encode(writers).view());
}

std::string some_batch(Choices& choices, const Receipt& last) {
  Batch batch{choices.below(3), choices.below(16), last.count, last.realm};
  if (choices.below(8) == 0) batch.seen = choices.below(8);
  if (choices.below(8) == 0) batch.realm = choices.text(4);
  for (auto n = choices.below(4); n > 0; --n) batch.commands.push_back(some_command(choices));
  return sign(some_signer(choices), batch).form;
}

void run(std::string_view input) {
  test::Replica steady;
  test::Replica restarting;
  restarting.units = 1;
  const auto apply = [&](std::string_view form) {
    Result result = steady.apply(command(Op::signed_batch, form));
    require(restarting.apply(command(Op::signed_batch, form)) == result, "replicas answer differently");
    restarting.reopen();
    require(restarting.model().digest() == steady.model().digest(), "replicas differ");
    return result;
  };
  apply(input);
  Choices choices(input);
  Receipt last;
  std::vector<std::string> applied;
  for (int steps = 0; steps < 16 && !choices.empty(); ++steps) {
    std::string form = some_batch(choices, last);
    const Bytes before = steady.model().digest();
    if (!applied.empty()) apply(applied[choices.below(applied.size())]);
    std::string altered = form;
    const auto at = choices.below(form.size());
    altered.replace(at, 1, choices.text(4));
    require(altered == form || apply(altered).error == Error::malformed, "an altered batch was accepted");
    require(steady.model().digest() == before, "a replayed or altered batch changed the state");
    last = codec::decode<Receipt>(apply(form).body).value();
    if (last.verdict == Receipt::Verdict::applied) applied.push_back(std::move(form));
  }
  require(steady.model().begin_audit()(), "the rows do not match the digest");
}

}  // namespace
}  // namespace quorate::fuzz::signed_batch_target

QUORATE_FUZZ(signed_batch) { quorate::fuzz::signed_batch_target::run(input); }
