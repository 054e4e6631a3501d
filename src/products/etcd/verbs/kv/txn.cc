#include <algorithm>
#include <iostream>

#include "client/etcd.h"
#include "command/text/printers.h"
#include "command/text/text.h"
#include "command/text/words.h"
#include "command/verbs.h"
#include "etcd/verbs/kv/txn_parser.h"
#include "etcd/verbs/shard/shard.h"

namespace quorate::cli {
namespace {

// Takes "@NAME " from the front of a line. Gives the name, or an empty one.
std::string take_keyspace(std::string& line) {
  const std::size_t at = line.find_first_not_of(" \t");
  if (at == std::string::npos || line[at] != '@') return {};
  const std::size_t end = line.find_first_of(" \t\r", at);
  std::string name = line.substr(at + 1, end - at - 1);
  if (name.empty() || line.find_first_not_of(" \t\r", end) == std::string::npos)
    throw Failure{kInvalidInput, "a keyspace is named as in `@orders put KEY VALUE`: " + quote(line)};
  line.erase(0, end + 1);
  return name;
}

// `names` has the keyspace of each comparison and operation, in their order.
pb::TxnResponse run_in_keyspaces(const Command& command, const pb::TxnRequest& whole,
                                 const std::vector<std::string>& names, const std::vector<std::string>& at,
                                 const std::vector<std::string>& as) {
  if (names.empty() || std::ranges::count(names, "") != 0)
    throw Failure{kInvalidInput, "across keyspaces, each line begins with @KEYSPACE"};
  std::map<std::string, pb::TxnRequest> parts;
  auto name = names.begin();
  for (const auto& compare : whole.compare()) *parts[*name++].add_compare() = compare;
  for (const auto& op : whole.success()) *parts[*name++].add_success() = op;
  for (const auto& op : whole.failure()) *parts[*name++].add_failure() = op;
  const auto responses = run_across(command, parts, at, as);
  pb::TxnResponse all = responses.begin()->second;
  all.clear_responses();
  name = names.begin() + whole.compare_size() + (all.succeeded() ? 0 : whole.success_size());
  std::map<std::string, int> given;
  for (int left = all.succeeded() ? whole.success_size() : whole.failure_size(); left > 0; --left, ++name) {
    const auto part = responses.find(*name);
    if (part == responses.end() || given[*name] >= part->second.responses_size())
      throw Failure{kError, "keyspace " + *name + " has not carried out its part: is it in the same pool?"};
    *all.add_responses() = part->second.responses(given[*name]++);
  }
  return all;
}

}  // namespace

int txn(std::vector<std::string> args) {
  Command command("txn", "Compare, then do one list of operations or the other, atomically.",
                  R"(Reads standard input: conditions, a blank line, the operations if all conditions hold, a
blank line, the operations if not, a blank line.

  mod("KEY") > "0"       the revision of the last change; also create, version, value, lease
  value("KEY") = "TEXT"  operators: = != < >
  get KEY [flags]        the operations and flags of the verbs get, put and del
  put KEY VALUE          the value as it is typed: put k {"a":1}
  del KEY

Quote a whole word if it has spaces: '...' is literal, "..." has escapes such as \n and \".

With @KEYSPACE in front of each line, it is one transaction across keyspaces of a pool.

EXAMPLES
  printf 'create("seat") = "0"\n\nput seat ada\n\nget seat\n\n' | quorate txn
                                       takes the seat if it is free, else tells who has it
  printf '\n@eu del order/7\n@us put order/7 moved\n\n\n' | quorate txn
                                       both keyspaces change, or neither
  quorate txn -i                       asks for the three parts)");
  bool interactive = false;
  command.app().add_flag("-i,--interactive", interactive, "ask for each part");
  std::vector<std::string> at;
  std::vector<std::string> as;
  for (auto* option : {command.app()
                           .add_option("--at", at, "where a keyspace is, if not where the pool says")
                           ->type_name("KEYSPACE=ENDPOINTS"),
                       command.app()
                           .add_option("--as", as, "its user, if not that of --user")
                           ->type_name("KEYSPACE=USER:PASSWORD")})
    option->allow_extra_args(false)->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
  return command.run(std::move(args), [&] {
    std::vector<std::string> names;
    bool first = true;
    const auto next_line = [&]() -> std::optional<std::string> {
      std::string line;
      if (!std::getline(std::cin, line)) return std::nullopt;
      if (std::exchange(first, false)) line = first_line(line).value_or(line);
      if (line.find_first_not_of(" \t\r") != std::string::npos) names.push_back(take_keyspace(line));
      return line;
    };
    const auto request = parse_txn(next_line, [&](std::string_view title) {
      if (interactive) print(std::string(title) + "\n");
      if (interactive) flush();
    });
    if (!request) throw Failure{kInvalidInput, request.error()};
    const bool across = !at.empty() || !as.empty() ||
                        std::ranges::any_of(names, [](const auto& name) { return !name.empty(); });
    print(show(across ? run_in_keyspaces(command, *request, names, at, as)
                      : expect(command.connect()->call(client::rpc::txn, *request)),
               {command.format(), command.hex()}));
    return kOk;
  });
}

}  // namespace quorate::cli
