// get, put, del, compaction.
#include <cerrno>
#include <cstdio>
#include <cstring>

#include <fmt/format.h>
#include <unistd.h>

#include "cli/proof/proof.h"
#include "client/etcd.h"
#include "command/text/printers.h"
#include "command/verbs.h"
#include "etcd/verbs/kv/kv_options.h"
#include "etcd/verbs/kv/level_option.h"

namespace quorate::cli {
namespace {

// Standard input to its end. A command that failed in front of a pipe leaves nothing there: that is no value,
// or it would wipe the one there is.
std::string value_from_input() {
  if (isatty(STDIN_FILENO) != 0)
    std::fputs("Type the value; Ctrl-D at the start of a line ends it.\n", stderr);
  std::string value;
  char buffer[65536];
  for (;;) {
    const auto n = ::read(STDIN_FILENO, buffer, sizeof buffer);
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) throw Failure{kIo, fmt::format("cannot read standard input: {}", std::strerror(errno))};
    if (n == 0) break;
    value.append(buffer, static_cast<std::size_t>(n));
  }
  if (value.empty()) {
    throw Failure{
        kBadArguments,
        "nothing came on standard input, so the key stays as it is; 'quorate put KEY \"\"' stores an "
        "empty value"};
  }
  return value;
}

}  // namespace

int get(std::vector<std::string> args) {
  Command command("get", "Read a key or a range of keys.", R"(EXAMPLES
  quorate get greeting                          one key: its name, then its value
  quorate get --prefix users/ --keys-only       the names of all users
  quorate get a m --limit 10                    the first ten keys from a up to, not including, m
  quorate get --prefix "" --count-only -w fields
                                                how many keys there are
  quorate get greeting --rev 17                 as it was at revision 17
  quorate get --prefix jobs/ --sort-by MODIFY --order DESCEND --limit 1
                                                the job changed last

No key found is no error: nothing is printed and the status is 0.)");
  GetOptions options;
  options.define(command.app());
  LevelOption level(command);
  return command.run(std::move(args), [&] {
    const auto request = options.request();
    if (options.print_value_only && command.format() != Format::simple) {
      throw Failure{kBadArguments, "print-value-only is only for `--write-out=simple`"};
    }
    const Style style{command.format(), command.hex(), options.print_value_only, options.count_only};
    // etcdctl prints nothing for a count in the simple format; a count that was asked for is worth a line.
    print(show(expect(level.connect()->call(client::rpc::range, request)), style));
    return kOk;
  });
}

int put(std::vector<std::string> args) {
  Command command("put", "Store a value under a key.", R"(EXAMPLES
  quorate put greeting hello
  quorate put greeting < letter.txt             the value comes from standard input, byte for byte;
                                                if nothing comes, nothing is stored
  quorate put greeting ""                       an empty value
  quorate put greeting -- -5                    -- ends the flags: a value may begin with -
  quorate put service/a 10.0.0.1 --lease 694d7a # goes when the lease ends
  quorate put greeting --ignore-value --lease 0 only detach the lease)");
  PutOptions options;
  options.define(command.app());
  std::string receipt;
  const auto* receipted = command.app()
                              .add_option("--receipt", receipt, "write a proof of it, for quorate verify")
                              ->type_name("FILE");
  return command.run(std::move(args), [&] {
    const auto request = options.request(value_from_input);
    const auto response = receipted->count() != 0
                              ? put_with_receipt(command, request, receipt)
                              : expect(command.connect()->call(client::rpc::put, request));
    print(show(response, {command.format(), command.hex()}));
    return kOk;
  });
}

int del(std::vector<std::string> args) {
  Command command("del", "Delete a key or a range of keys; prints how many.", R"(EXAMPLES
  quorate del greeting
  quorate del --prefix users/ --prev-kv         and show what they were
  quorate del a m                               from a up to, not including, m)");
  DelOptions options;
  options.define(command.app());
  return command.run(std::move(args), [&] {
    const auto request = options.request();
    print(show(expect(command.connect()->call(client::rpc::delete_range, request)),
               {command.format(), command.hex()}));
    return kOk;
  });
}

int compaction(std::vector<std::string> args) {
  Command command("compaction", "Discard the history before a revision.", R"(EXAMPLES
  quorate compaction 1000                       reads and watches from before 1000 fail from now on)");
  std::int64_t revision = 0;
  bool physical = false;
  command.app().add_option("revision", revision, "the oldest revision to keep")->required();
  command.app().add_flag("--physical", physical, "wait until the space is free");
  return command.run(std::move(args), [&] {
    pb::CompactionRequest request;
    request.set_revision(revision);
    request.set_physical(physical);
    expect(command.connect()->call(client::rpc::compact, request));
    print(fmt::format("compacted revision {}\n", revision));
    return kOk;
  });
}

}  // namespace quorate::cli
