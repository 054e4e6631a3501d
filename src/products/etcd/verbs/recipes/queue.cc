// A queue, as the recipes of etcd's Go client keep it: a key for each item below the queue's name; whoever
// deletes the one that was put first has it.
#include <csignal>
#include <random>

#include <fmt/format.h>

#include "client/etcd.h"
#include "command/text/printers.h"
#include "command/text/text.h"
#include "command/verbs.h"
#include "etcd/verbs/recipes/waiting.h"

namespace quorate::cli {
namespace {

using client::Client;

pb::RangeRequest items(const std::string& name) {
  pb::RangeRequest request;
  request.set_key(name + "/");
  request.set_range_end(prefix_end(name + "/"));
  request.set_sort_target(pb::RangeRequest::CREATE);
  request.set_sort_order(pb::RangeRequest::ASCEND);
  return request;
}

int put_item(Command& command, const std::string& name, const std::string& value) {
  const auto client = command.connect();
  std::random_device random;
  pb::TxnRequest txn;
  const std::string key = fmt::format("{}/{:08x}{:08x}", name, random(), random());
  auto* compare = txn.add_compare();
  compare->set_key(key);
  compare->set_target(pb::Compare::CREATE);
  compare->set_create_revision(0);
  auto* put = txn.add_success()->mutable_request_put();
  put->set_key(key);
  put->set_value(value);
  if (!expect(client->call(client::rpc::txn, txn)).succeeded())
    throw Failure{kError, key + " was there already; put it again"};
  if (command.format() == Format::simple) print(key + "\n");
  return kOk;
}

// Whether it was still there.
bool claim(Client& client, const mvccpb::KeyValue& item) {
  pb::TxnRequest txn;
  auto* compare = txn.add_compare();
  compare->set_key(item.key());
  compare->set_target(pb::Compare::MOD);
  compare->set_mod_revision(item.mod_revision());
  txn.add_success()->mutable_request_delete_range()->set_key(item.key());
  return expect(client.call(client::rpc::txn, txn)).succeeded();
}

int take_item(Command& command, const std::string& name, bool wait) {
  const auto client = command.connect();
  bool stopped = false;
  const auto on_stop = client->loop().on_signal({SIGINT, SIGTERM}, [&](int) { stopped = true; });
  auto first = items(name);
  first.set_limit(1);
  while (!stopped) {
    const auto found = expect(client->call(client::rpc::range, first));
    if (!found.kvs().empty()) {
      if (!claim(*client, found.kvs(0))) continue;
      print(show(found, {.format = command.format(), .hex = command.hex(), .values_only = true}));
      return kOk;
    }
    if (!wait) throw Failure{kError, "there is nothing in " + name};
    if (!wait_for(*client, first.key(), first.range_end(), Awaited::put, found.header().revision(),
                  [&] { return stopped; }))
      break;
  }
  return kInterrupted;
}

}  // namespace

int queue(std::vector<std::string> args) {
  Command command(
      "queue", "A shared queue. Each item is taken once.",
      R"(Items are taken in the order in which they were put. They are keys below NAME/, as the recipes of etcd's Go
client keep them.

EXAMPLES
  quorate queue put mails "to: ann"
  quorate queue take mails           prints the first one; fails if there is none
  quorate queue take mails --wait    waits for one
  quorate queue list mails)");
  std::string name;
  std::string value;
  bool wait = false;
  auto& put = command.sub("put", "Put an item at the end.", [&] { return put_item(command, name, value); });
  put.add_option("name", name, "the queue")->required();
  put.add_option("value", value, "the item")->required();
  auto& take = command.sub("take", "Take the first item.", [&] { return take_item(command, name, wait); });
  take.add_option("name", name, "the queue")->required();
  take.add_flag("--wait", wait, "wait for an item if the queue is empty");
  auto& list = command.sub("list", "Show all items, oldest first.", [&] {
    print(show(expect(command.connect()->call(client::rpc::range, items(name))),
               {command.format(), command.hex()}));
    return kOk;
  });
  list.add_option("name", name, "the queue")->required();
  return command.run(std::move(args));
}

}  // namespace quorate::cli
