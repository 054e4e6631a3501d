#include "etcd/verbs/shard/shard.h"

#include <algorithm>
#include <thread>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "api/proto/shards.pb.h"
#include "command/text/text.h"

namespace quorate::cli {
namespace {

constexpr client::Rpc<quoratepb::ShardListRequest, quoratepb::ShardListResponse> shard_list_rpc{
    "/quoratepb.Shards/List", true};
constexpr client::Rpc<quoratepb::ShardChangeRequest, quoratepb::ShardChangeResponse> shard_change_rpc{
    "/quoratepb.Shards/Change", false};

int list_shards(const Command& command) {
  const auto listed = expect(command.connect()->call(shard_list_rpc, {}));
  if (command.format() == Format::json) {
    print(json(listed) + "\n");
    return kOk;
  }
  std::string lines =
      listed.shards().empty() ? "The keyspace has no shards: one group holds all its keys\n" : "";
  Table table({"SHARD", "FROM", "KEYS", "BYTES", "REQUESTS/S", "LEADER", "REPLICAS"});
  for (const auto& each : listed.shards()) {
    const std::vector<std::string> cells{std::to_string(each.id()),
                                         command.hex() ? hex_bytes(each.begin()) : quote(each.begin()),
                                         std::to_string(each.keys()),
                                         std::to_string(each.bytes()),
                                         std::to_string(each.requests_a_second()),
                                         each.leader().empty() ? "none" : each.leader(),
                                         fmt::format("{}", fmt::join(each.replicas(), " "))};
    table.row(cells);
    lines += fmt::format("{}\n", fmt::join(cells, ", "));
  }
  print(command.format() == Format::table && !listed.shards().empty() ? table.str() : lines);
  return kOk;
}

// A copy takes as long as the shard is large.
void change_shards(const Command& command, const quoratepb::ShardChangeRequest& request) {
  client::Options options = command.connect()->options();
  options.command_timeout = std::max<std::chrono::nanoseconds>(command.patience(), std::chrono::hours(1));
  expect(client::Client(std::move(options)).call(shard_change_rpc, request));
}

// The pool replaces a seat in steps, and the first of them is all that the call waits for.
void await_shard_at_rest(const Command& command, std::uint64_t id, std::chrono::seconds patience) {
  const auto cluster = command.connect();
  const auto deadline = std::chrono::steady_clock::now() + patience;
  for (;; std::this_thread::sleep_for(std::chrono::milliseconds(100))) {
    const auto listed = expect(cluster->call(shard_list_rpc, {}));
    const auto found = std::ranges::find(listed.shards(), id, &quoratepb::Shard::id);
    const auto moves = [](const std::string& replica) { return replica.ends_with(')'); };
    if (found == listed.shards().end() || std::ranges::none_of(found->replicas(), moves)) return;
    if (std::chrono::steady_clock::now() < deadline) continue;
    throw Failure{kError, fmt::format("shard {} is still moving after {} s: {}. {}. The pool goes on with "
                                      "the move, and `quorate shard list` shows when it is over",
                                      id, patience.count(), fmt::join(found->replicas(), ", "),
                                      found->leader().empty()
                                          ? "It has no leader: `quorate nodes` shows which nodes are down"
                                          : "A copy takes as long as the shard is large")};
  }
}

}  // namespace

int shard_verb(std::vector<std::string> args) {
  Command command("shard",
                  "The shards of the keyspace at the endpoints: ranges of keys, each in a group of its own.",
                  R"(Each change prints the shards as they are then. The keyspace serves all the while.

EXAMPLES
  quorate shard split /registry/events/ /registry/pods/
                                       two shards begin with these keys; a keyspace without shards gets its first
  quorate shard list -w table
  quorate shard merge /registry/pods/  this shard and the one before it become one
  quorate shard move 3 --from n1 --to n5)");
  quoratepb::ShardChangeRequest request;
  std::vector<std::string> keys;
  std::uint64_t id = 0;
  std::uint32_t wait = 600;
  std::string from;
  std::string to;
  const auto changed = [&] {
    change_shards(command, request);
    if (request.has_move()) await_shard_at_rest(command, id, std::chrono::seconds(wait));
    return list_shards(command);
  };
  const auto split = [&] {
    *request.mutable_split()->mutable_keys() = {keys.begin(), keys.end()};
    return changed();
  };
  command.sub("list", "Show them, with their sizes, loads and nodes.", [&] { return list_shards(command); });
  command.sub("split", "Let a shard begin with each of these keys.", split)
      .add_option("key", keys, "the first key of a shard")
      ->required();
  command
      .sub("merge", "Join the shard that begins with this key to the one before it.",
           [&] {
             if (from.empty())
               throw Failure{kError, "no shard is before the first one. `quorate shard end` joins all"};
             request.set_merge(from);
             return changed();
           })
      .add_option("key", from, "the first key of a shard")
      ->required();
  auto& move = command.sub("move", "Move one replica of a shard to another node.", [&] {
    request.mutable_move()->set_shard(id);
    request.mutable_move()->set_from(from);
    request.mutable_move()->set_to(to);
    return changed();
  });
  move.add_option("shard", id, "its number")->required();
  move.add_option("--from", from, "the node that gives it up")->required();
  move.add_option("--to", to, "the node that gets it")->required();
  move.add_option("--wait", wait, "fail if it is not over after so many seconds (600)")->type_name("SECONDS");
  command.sub("end", "Bring all keys back into one group, which has no shards.", [&] {
    request.set_merge("");
    return changed();
  });
  command.sub("begin", "Put all keys into one shard.", split);
  return command.run(std::move(args));
}

}  // namespace quorate::cli
