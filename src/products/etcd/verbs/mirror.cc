#include "etcd/verbs/mirror.h"

#include <array>
#include <map>

#include <fmt/format.h>

#include "command/command.h"
#include "command/help/advice.h"
#include "command/text/text.h"
#include "etcd/mirror/mirror.h"

namespace quorate::cli {
namespace {

// The common options that each side has for itself. They all take a value.
constexpr std::array options_of_a_side{"user", "password", "cacert", "cert", "key"};

struct MirrorOptions {
  std::map<std::string, std::string> of_etcd;  // common options, by name
  bool skip_verify = false;                    // of etcd's certificate
  bool back = false;
  bool cut_over = false;
  bool check = false;
  client::mirror::Plan plan;
};

// Other verbs read both prefixes. Here that would send one cluster's credentials to the other.
void read_only_variables_with(const std::string& prefix, Command& command) {
  for (auto* option : command.app().get_options()) {
    const std::string name = option->get_envname();
    if (!name.empty()) option->envname(prefix + name.substr(name.find('_') + 1));
  }
}

// Prints the error itself, because the usual advice is about Quorate's side.
[[noreturn]] void fail_at_etcd(int code, std::string text) {
  if (const auto next = next_step(text); next.contains("--user")) text += "\n" + next;
  for (const std::string name : options_of_a_side) {
    for (auto at = text.find("--" + name); at != std::string::npos; at = text.find("--" + name, at))
      text.insert(at + 2, "etcd-");
  }
  print_error(text);
  throw Failure{.code = code, .text = ""};
}

// A mistyped address is told at once; later the mirror waits for a cluster that is away.
client::Options mirror_options(const Command& command) {
  const auto client = command.connect();
  expect(client->call(client::rpc::status, client::rpc::pb::StatusRequest()));
  return client->options();
}

client::Options reach_etcd(const Command& of_etcd) {
  try {
    return mirror_options(of_etcd);
  } catch (const Failure& failure) {
    fail_at_etcd(failure.code, "etcd: " + failure.text);
  }
}

int mirror_between(const Command& command, const Command& of_etcd, MirrorOptions& options) {
  client::mirror::Side etcd("etcd", reach_etcd(of_etcd));
  client::mirror::Side ours("Quorate", mirror_options(command));
  auto& source = options.back ? ours : etcd;
  auto& target = options.back ? etcd : ours;
  const auto signal = source.client().loop().on_signal({SIGUSR1}, [&](int) { options.cut_over = true; });
  options.plan.lease_keeper = (options.back ? of_etcd : command).options_for_thread();
  options.plan.cut_over_wanted = [&] { return options.cut_over; };
  options.plan.tell = [&](const char* event, std::int64_t revision, const std::string& text) {
    print(command.format() != Format::json ? text + "\n"
                                           : fmt::format("{{\"event\":\"{}\",\"revision\":{},\"text\":{}}}\n",
                                                         event, revision, json_string(text)));
    flush();
  };
  try {
    (options.check ? client::mirror::check : client::mirror::run)(source, target, options.plan);
  } catch (const client::mirror::Broken& broken) {
    if (std::string_view(broken.what()).starts_with(etcd.name() + ": ")) fail_at_etcd(kError, broken.what());
    throw Failure{kError, broken.what()};
  }
  return kOk;
}

// etcd's side has its own user and certificates, so it gets a command line of its own.
int mirror_etcd(const Command& command, MirrorOptions& options) {
  if (options.of_etcd["--endpoints"].empty()) throw Failure{kBadArguments, "etcd's endpoints are empty"};
  const auto seconds = [](std::chrono::duration<double> time) { return fmt::format("{}s", time.count()); };
  const auto times = command.options({});
  std::vector<std::string> words{"--command-timeout=" + seconds(times.command_timeout),
                                 "--dial-timeout=" + seconds(times.dial_timeout),
                                 "--keepalive-time=" + seconds(times.keep_alive_time),
                                 "--keepalive-timeout=" + seconds(times.keep_alive_timeout)};
  if (options.skip_verify) words.emplace_back("--insecure-skip-tls-verify");
  for (const auto& [name, value] : options.of_etcd) {
    if (!value.empty()) words.insert(words.end(), {name, value});
  }
  Command of_etcd("mirror", "", "");
  read_only_variables_with("ETCDCTL_", of_etcd);
  const int parsed = of_etcd.run(std::move(words), [] { return kOk; });
  return parsed == kOk ? mirror_between(command, of_etcd, options) : parsed;
}

}  // namespace

int mirror(std::vector<std::string> args) {
  Command command(
      "mirror", "Copy a running etcd, follow it, and take over from it; or the way back.",
      R"(The mirror copies keys and leases, revision by revision. Nobody else may write to the target meanwhile.
Restore the target from a snapshot of the source first: then revisions keep their numbers, users keep their
passwords, and a mirror that was stopped goes on where it was. An empty target works too.

The cut-over compares both clusters, freezes the source with an alarm, and copies the last revisions. No
acknowledged write is lost. SIGUSR1 starts the cut-over in a running mirror. With users, both sides need root.

Unlike other verbs, the mirror uses ETCDCTL_ variables only for etcd, and QUORATE_ variables only for Quorate.
The time-out options apply to both.

EXAMPLES
  quorate mirror etcd 10.0.0.1:2379 --endpoints 10.0.1.1:2379              follow
  quorate mirror etcd 10.0.0.1:2379 --endpoints 10.0.1.1:2379 --check      list differences
  quorate mirror etcd 10.0.0.1:2379 --endpoints 10.0.1.1:2379 --cut-over   take over
  quorate mirror etcd 10.0.0.1:2379 --endpoints 10.0.1.1:2379 --back       from Quorate to etcd)");
  read_only_variables_with("QUORATE_", command);
  MirrorOptions options;
  auto& app =
      command.sub("etcd", "Mirror from etcd, or to it.", [&] { return mirror_etcd(command, options); });
  app.add_option("etcd-endpoints", options.of_etcd["--endpoints"], "HOST:PORT[,...] of etcd")->required();
  app.add_flag("--back", options.back, "Quorate is the source, and etcd the target");
  auto* check = app.add_flag("--check", options.check, "only compare; status 1 if they differ");
  app.add_flag("--cut-over", options.cut_over, "catch up, freeze the source, and end")->excludes(check);
  app.add_flag("--overwrite", options.plan.overwrite, "delete all keys of a target that has another history")
      ->excludes(check);
  app.add_flag("--ignore-users", options.plan.ignore_users, "let users and roles differ");
  for (const std::string name : options_of_a_side)
    app.add_option("--etcd-" + name, options.of_etcd["--" + name], "as --" + name + ", for etcd");
  app.add_flag("--etcd-insecure-skip-tls-verify", options.skip_verify, "accept any certificate of etcd");
  return command.run(std::move(args));
}

}  // namespace quorate::cli
