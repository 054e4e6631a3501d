// `quorate VERB ...`: finds the verb and hands it the rest.
#include <algorithm>
#include <cstdio>
#include <string>
#include <string_view>
#include <vector>

#include "cli/server_verbs.h"
#include "command/command.h"
#include "command/help/suggest.h"
#include "command/verbs.h"
#include "pod/pod.h"

namespace quorate::cli {
namespace {

constexpr ClientVerb server_verbs[] = {
    {"dev", "start a local cluster", &dev},
    {"serve", "run one node of a cluster", &serve},
    {"pod", "run as a pod of the Helm chart", &pod_verb},
    {"recover", "make a new cluster from what is left of one that has lost its majority", &recover},
    {"key", "a node's public key", &node_key},
};
constexpr ClientVerb other_verbs[] = {
    {"sim", "check a protocol under simulated faults", &sim},
    {"lab", "see, compare and choose protocols", &lab},
    {"version", "show the version, protocols and data models", &version},
};

void print_usage(std::FILE* out) {
  std::fprintf(
      out,
      "quorate: replicated keyspaces, each a consensus protocol and a data model.\n"
      "The clients of etcd, ZooKeeper, Consul, Redis and Ethereum work unchanged.\n\n"
      "USAGE\n  quorate VERB [OPTIONS]        quorate help VERB tells more; its common options may stand\n"
      "                                in front of VERB, too\n"
      "  quorate --name n0 ...         etcd's own flags: the same as quorate serve --name n0 ...\n");
  const auto group = [&](const char* title, const auto& verbs) {
    std::fprintf(out, "\n%s\n", title);
    for (const auto& verb : verbs) std::fprintf(out, "  %-13s %s\n", verb.name, verb.help);
  };
  group("SERVER", server_verbs);
  group("CLIENT", client_verbs());
  group("OTHER", other_verbs);
  std::fprintf(out,
               "\nEXAMPLES\n"
               "  quorate dev                   three nodes on 127.0.0.1:2379, 22379 and 32379\n"
               "  quorate put greeting hello    and quorate get greeting, from another terminal\n"
               "  quorate serve --config q.toml one node, as configured\n");
}

std::vector<ClientVerb> all_verbs() {
  const auto clients = client_verbs();
  std::vector<ClientVerb> all(std::begin(server_verbs), std::end(server_verbs));
  all.insert(all.end(), clients.begin(), clients.end());
  all.insert(all.end(), std::begin(other_verbs), std::end(other_verbs));
  return all;
}

// The two commands of etcd's program that run no member. True if it is one, and has been answered.
bool told_what_to_use(std::string_view command) {
  if (command == "gateway") {
    std::fputs(
        "quorate: there is no gateway. Give clients the addresses of all members, or put a TCP load balancer "
        "in front of them. etcd's own gateway works too.\n",
        stderr);
  } else if (command == "grpc-proxy") {
    std::fputs(
        "quorate: there is no grpc-proxy. Give clients the addresses of all members, or run etcd's own "
        "grpc-proxy in front of them.\n",
        stderr);
  } else {
    return false;
  }
  return true;
}

int unknown(const std::string& name) {
  if (told_what_to_use(name)) return 2;
  std::vector<std::string> names = {"help"};
  for (const auto& verb : all_verbs()) names.emplace_back(verb.name);
  const std::string meant = suggestion(name, names);
  std::fprintf(stderr, "quorate: there is no verb '%s'; %s\n", name.c_str(),
               meant.empty() ? "quorate --help lists them" : ("did you mean quorate " + meant + "?").c_str());
  return 2;
}

int run(std::vector<std::string> args) {
  if (args.empty() && told_by_environment()) return serve({});
  if (args.empty()) {
    print_usage(stderr);
    return 2;
  }
  // Options in front of a client's verb go behind it.
  const auto verb_at = args.begin() + static_cast<std::ptrdiff_t>(common_in_front(args));
  if (verb_at != args.end() && !verb_at->starts_with('-')) std::rotate(args.begin(), verb_at, verb_at + 1);
  if (args.front() == "help" && args.size() > 1) {  // help VERB [SUBCOMMAND] is VERB [SUBCOMMAND] --help
    args.erase(args.begin());
    args.emplace_back("--help");
  }
  const std::string name = args.front();
  if (name == "--help" || name == "-h" || name == "help") {
    print_usage(stdout);
    return 0;
  }
  if (name.size() > 2 && name.front() == '-') return serve(std::move(args));  // etcd's flags
  args.erase(args.begin());
  if (name == "completion") {
    for (const auto& verb : server_verbs) complete_also(verb);
    for (const auto& verb : other_verbs) complete_also(verb);
  }
  const auto verbs = all_verbs();
  const auto verb =
      std::ranges::find(verbs, name, [](const ClientVerb& each) { return std::string_view(each.name); });
  return verb == verbs.end() ? unknown(name) : verb->run(std::move(args));
}

}  // namespace
}  // namespace quorate::cli

int main(int argc, char** argv) {
  const std::vector<std::string> args(argv + 1, argv + argc);
  const std::string_view name = argc == 0 ? "" : argv[0];
  if (name.substr(name.rfind('/') + 1) != "etcd") return quorate::cli::run(args);
  if (!args.empty() && quorate::cli::told_what_to_use(args.front())) return 2;
  return quorate::cli::serve_as_etcd(args);
}
