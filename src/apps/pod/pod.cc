#include "pod/pod.h"

#include <csignal>
#include <cstdio>
#include <filesystem>
#include <thread>

#include <spdlog/spdlog.h>
#include <unistd.h>

#include "command/command.h"
#include "command/help/help.h"
#include "pod/backups.h"
#include "pod/keeper.h"
#include "pod/volume.h"
#include "process/logging.h"
#include "server/server.h"

namespace quorate::cli {
namespace {

const char* const pod_notes =
    R"(These are the commands of the Helm chart's pods. They read the variable QUORATE_POD, which the chart sets.
docs/guide/kubernetes.md tells how to install it.

EXAMPLES
  helm install quorate deploy/helm/quorate
  kubectl scale statefulset quorate --replicas 5)";

// Two threads go on beside the node, so nothing that they use may be destroyed.
[[noreturn]] void serve_pod(const pod::Spec& spec) {
  // The first process of a container gets no signal for which it has no handler. The node brings its own.
  for (const int number : {SIGTERM, SIGINT}) std::signal(number, [](int) { _exit(server::exit_ok); });
  std::signal(SIGPIPE, SIG_IGN);
  pod::Board board;
  try {
    board.serve(spec);
    const server::Config config = pod::configure_node(spec, board);
    std::thread([&] { pod::keep(spec, board); }).detach();
    _exit(server::run_server(config));
  } catch (const Failure& failure) {
    spdlog::critical("{}", failure.text);
  }
  _exit(server::exit_failed);
}

// The pool removes a node that the StatefulSet has no place for. That node then ends, and this process with
// its container.
int await_removal(const pod::Spec& spec) {
  constexpr int most_failures = 10;
  bool surplus = false;
  for (int failures = 0;; std::this_thread::sleep_for(std::chrono::seconds(1))) {
    const auto holding = pod::holding_at(spec.own_host(), spec.probe_port);
    if (holding == pod::Holding::empty || (!holding && ++failures > 1)) return kOk;
    try {
      const std::uint32_t pods = pod::Kubernetes(spec).scale().wanted;
      surplus = pods != 0 && (spec.ordinal() >= pods || (surplus && holding == pod::Holding::leaving));
      if (!surplus) return kOk;
      if (holding) failures = 0;
    } catch (const Failure& failure) {
      if (failure.code == pod::not_granted || (!surplus && ++failures > most_failures)) return kOk;
    }
  }
}

}  // namespace

int pod_verb(std::vector<std::string> args) {
  CLI::App app("Run as a pod of the Helm chart: serve, leave, backup, restore.", "quorate pod");
  app.footer(pod_notes);
  app.formatter(std::make_shared<HelpPage>());
  app.require_subcommand(1);
  std::string directory;
  std::string name;
  std::size_t kept = 7;
  const auto* serves = app.add_subcommand("serve", "Run the node of a pod, and follow the StatefulSet.");
  const auto* leaves =
      app.add_subcommand("leave", "Before a pod stops: wait while it gives its replicas away.");
  auto* saves = app.add_subcommand("backup", "Save all keyspaces, and erase the oldest backups.");
  auto* restores =
      app.add_subcommand("restore", "Begin a new cluster on the volume of pod 0, from a backup.");
  for (auto* each : {saves, restores}) each->add_option("directory", directory, "of the backups")->required();
  saves->add_option("--keep", kept, "so many backups (7)")->check(CLI::Range(1, 1'000'000))->type_name("N");
  restores->add_option("--name", name, "of the backup (the newest)")->type_name("NAME");
  if (const auto ended = ended_by_words(app, std::move(args))) return *ended;
  try {
    const pod::Spec spec = pod::spec_of_environment();
    const auto format = spec.log_format == "json" ? server::LogFormat::json : server::LogFormat::text;
    if (const auto set = server::set_up_logging(spec.log_level, format); !set)
      throw Failure{kError, set.error()};
    if (serves->parsed()) serve_pod(spec);
    if (leaves->parsed()) return await_removal(spec);
    return saves->parsed() ? pod::back_up(spec, directory, kept) : pod::restore(spec, directory, name);
  } catch (const Failure& failure) {
    std::fprintf(stderr, "quorate pod: %s\n", failure.text.c_str());
    return failure.code == kBadArguments ? server::exit_usage : server::exit_failed;
  } catch (const std::filesystem::filesystem_error& error) {
    std::fprintf(stderr, "quorate pod: %s\n", error.what());
    return server::exit_failed;
  }
}

}  // namespace quorate::cli
