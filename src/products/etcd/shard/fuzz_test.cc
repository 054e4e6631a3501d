// The state machines take whatever stands in their logs.
#include <gmock/gmock.h>

#include "core/codec.h"
#include "etcd/shard/shard_model.h"
#include "etcd/shard/testing/requests.h"
#include "etcd/shard/testing/world.h"
#include "registry/pool.h"

namespace quorate::shard::testing {
namespace {

Bytes damaged(const Bytes& bytes, Rng& rng) {
  std::string text = bytes.str();
  for (std::uint64_t n = rng.below(3); n > 0; --n)
    text[rng.below(text.size())] = static_cast<char>(rng.below(rng.chance(0.8) ? 8 : 256));
  return Bytes::adopt(std::move(text));
}

// Real commands, some of them damaged, out of order or repeated.
TEST(ShardFuzz, NoCommandBreaksAShardOrMakesItsStateUnsound) {
  std::vector<Bytes> commands;
  {
    World world(1, 1, {},
                {.command = [&](ShardCommand& command) { commands.push_back(codec::encode(command)); }});
    Node& node = *world.keyspaces[0]->nodes[0];
    ASSERT_EQ(world.await(node.gateway->split({"m"})), "");
    for (LeaseId lease = 1; lease < 6; ++lease) {
      pb::TxnRequest txn;
      txn.add_compare()->set_key("a");
      for (const char* key : {"a", "z"}) *txn.add_success()->mutable_request_put() = put_of(key, "v", lease);
      *txn.mutable_failure() = txn.success();
      for (const Bytes& command : {grant_of(lease, 9), command_of(etcd::Op::txn, txn), revocation_of(lease),
                                   command_of(etcd::Op::put, put_of("b", "v")), compaction_of(lease + 1)})
        world.await(node.execute(command));
    }
  }
  Rng rng(1);
  for (int round = 0; round < 300; ++round) {
    const auto engine = storage::make_memory_engine();
    storage::Transaction txn(*engine);
    ShardModel model(registry::for_shards());
    model.open(*engine);
    Revision closed = 0;
    for (const Bytes& next : commands) {
      const Bytes& command = rng.chance(0.1) ? commands[rng.below(commands.size())] : next;
      const Reply reply =
          codec::decode<Reply>(model.apply(rng.chance(0.15) ? damaged(command, rng) : command, txn)).value();
      if (reply.status == Status::malformed) continue;
      ASSERT_GE(reply.standing.closed, closed);
      closed = reply.standing.closed;
    }
    model.settle(txn);
    ASSERT_EQ(storage::inspect(*engine, *model.inspection()), std::nullopt) << round;
  }
}

}  // namespace
}  // namespace quorate::shard::testing
