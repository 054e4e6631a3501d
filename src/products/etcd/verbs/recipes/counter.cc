// A counter: a key with a number, which is changed only if nobody changed it meanwhile.
#include <charconv>
#include <limits>

#include <fmt/format.h>

#include "client/etcd.h"
#include "command/text/printers.h"
#include "command/text/text.h"
#include "command/verbs.h"

namespace quorate::cli {
namespace {

struct Count {
  std::int64_t value = 0;
  std::int64_t revision = 0;  // of its last change; 0: there was none
};

Count read(client::Client& client, const std::string& name) {
  pb::RangeRequest request;
  request.set_key(name);
  const auto found = expect(client.call(client::rpc::range, request));
  if (found.kvs().empty()) return {};
  Count count{.revision = found.kvs(0).mod_revision()};
  const std::string& text = found.kvs(0).value();
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), count.value);
  if (error != std::errc() || end != text.data() + text.size())
    throw Failure{kError, name + " is no counter: its value is " + quote(text)};
  return count;
}

bool write(client::Client& client, const std::string& name, const Count& before, std::int64_t value) {
  pb::TxnRequest txn;
  auto* compare = txn.add_compare();
  compare->set_key(name);
  compare->set_target(pb::Compare::MOD);
  compare->set_mod_revision(before.revision);
  auto* put = txn.add_success()->mutable_request_put();
  put->set_key(name);
  put->set_value(std::to_string(value));
  return expect(client.call(client::rpc::txn, txn)).succeeded();
}

int add(Command& command, const std::string& name, std::int64_t amount) {
  const auto client = command.connect();
  for (;;) {
    const Count count = read(*client, name);
    std::int64_t sum = 0;
    if (__builtin_add_overflow(count.value, amount, &sum))
      throw Failure{kError,
                    fmt::format("{} is at {}, and the sum would overflow 64 bits", name, count.value)};
    if (!write(*client, name, count, sum)) continue;
    print(std::to_string(sum) + "\n");
    return kOk;
  }
}

}  // namespace

int counter(std::vector<std::string> args) {
  Command command("counter", "A shared counter. Each addition is atomic.",
                  R"(The number is the value of the key NAME, in digits; without one, it is 0.

EXAMPLES
  quorate counter add tickets         prints 1, then 2, ...
  quorate counter add tickets -10     any amount
  quorate counter get tickets)");
  std::string name;
  std::int64_t amount = 1;
  auto& more =
      command.sub("add", "Add to the counter and print the sum.", [&] { return add(command, name, amount); });
  more.add_option("name", name, "the counter, which is a key")->required();
  more.add_option("amount", amount, "how much")->capture_default_str();
  auto& get = command.sub("get", "Print it.", [&] {
    print(std::to_string(read(*command.connect(), name).value) + "\n");
    return kOk;
  });
  get.add_option("name", name, "the counter, which is a key")->required();
  return command.run(std::move(args));
}

}  // namespace quorate::cli
