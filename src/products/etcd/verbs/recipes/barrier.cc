// A barrier, as the recipes of etcd's Go client keep it: while its key is there, those who wait do not go on.
#include <csignal>
#include <tuple>

#include "client/etcd.h"
#include "command/text/printers.h"
#include "command/verbs.h"
#include "etcd/verbs/recipes/waiting.h"

namespace quorate::cli {
namespace {

int hold_barrier(Command& command, const std::string& name) {
  pb::TxnRequest txn;
  auto* compare = txn.add_compare();
  compare->set_key(name);
  compare->set_target(pb::Compare::CREATE);
  compare->set_create_revision(0);
  txn.add_success()->mutable_request_put()->set_key(name);
  if (!expect(command.connect()->call(client::rpc::txn, txn)).succeeded())
    throw Failure{kError, name + " is held already"};
  return kOk;
}

int release(Command& command, const std::string& name) {
  pb::DeleteRangeRequest request;
  request.set_key(name);
  if (expect(command.connect()->call(client::rpc::delete_range, request)).deleted() == 0)
    throw Failure{kError, name + " was not held"};
  return kOk;
}

int wait(Command& command, const std::string& name) {
  const auto client = command.connect();
  bool stopped = false;
  const auto on_stop = client->loop().on_signal({SIGINT, SIGTERM}, [&](int) { stopped = true; });
  pb::RangeRequest request;
  request.set_key(name);
  std::int64_t held_since = 0;
  while (!stopped) {
    const auto found = expect(client->call(client::rpc::range, request));
    if (found.kvs().empty()) return kOk;
    if (held_since == 0) held_since = found.kvs(0).create_revision();
    if (found.kvs(0).create_revision() != held_since) return kOk;  // released, and held anew
    if (!wait_for(*client, name, {}, Awaited::deletion, found.header().revision(), [&] { return stopped; }))
      break;
  }
  return kInterrupted;
}

}  // namespace

int barrier(std::vector<std::string> args) {
  Command command("barrier", "Make other processes wait until a barrier is released.", R"(EXAMPLES
  quorate barrier hold migration
  quorate barrier wait migration && ./start.sh     on any number of machines: returns when it is released
  quorate barrier release migration)");
  std::string name;
  for (const auto& [verb, help, action] : {std::tuple("hold", "Hold the barrier.", &hold_barrier),
                                           std::tuple("wait", "Wait for the release.", &wait),
                                           std::tuple("release", "Release the barrier.", &release)}) {
    command.sub(verb, help, [&command, &name, run = action] { return run(command, name); })
        .add_option("name", name, "the barrier, which is a key")
        ->required();
  }
  return command.run(std::move(args));
}

}  // namespace quorate::cli
