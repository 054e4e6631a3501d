#include "cli/cluster/downgrade.h"

#include <cstdio>

#include <fmt/format.h>

#include "client/etcd.h"
#include "command/command.h"
#include "command/operator.h"
#include "command/text/text.h"

namespace quorate::cli {
namespace {

// The cluster has taken this target.
std::string about_target(const std::string& version) {
  if (!version.starts_with("0.2") && !version.starts_with("0.3")) return "The target is Quorate 0.1.\n";
  return fmt::format(
      "The target is Quorate {}. It can read all that the cluster stores now. Nothing is held back for it, "
      "so "
      "use no newer feature meanwhile.\n",
      version.substr(0, 3));
}

}  // namespace

int downgrade(std::vector<std::string> args) {
  using Request = client::rpc::pb::DowngradeRequest;
  Command command(
      "downgrade", "Prepare a cluster to go back to an earlier release.",
      R"(The target is a release of Quorate: 0.3, 0.2 or 0.1. etcd's tools name 0.1 as 3.4, and that works here too.
The way back to etcd itself is 'quorate mirror'.

Every node that is up is asked what its keyspaces use. While a downgrade to 0.1 is enabled, the cluster refuses
what 0.1 could not follow. That lasts until it is cancelled. Nothing is held back for 0.2 and 0.3.

Then replace the binary of one member at a time.

EXAMPLES
  quorate downgrade validate 0.3
  quorate downgrade enable 0.1
  quorate downgrade cancel)");
  Request request;
  const auto add = [&](const char* name, Request::DowngradeAction action, const char* summary) {
    auto& app = command.sub(name, summary, [&, name, action] {
      constexpr client::Rpc<Request, client::rpc::pb::DowngradeResponse> rpc{
          "/etcdserverpb.Maintenance/Downgrade"};
      request.set_action(action);
      Reached reached = reach(command);
      const auto node = reached.has_etcd_api() ? command.connect() : std::move(reached.client);
      const std::string version = expect(node->call(rpc, request)).version();
      print(command.format() == Format::json
                ? fmt::format("{{\"version\":{}}}\n", json_string(version))
                : fmt::format("Downgrade {} success, cluster version {}\n", name, version));
      if (action != Request::CANCEL) std::fputs(about_target(request.version()).c_str(), stderr);
      return kOk;
    });
    if (action != Request::CANCEL)
      app.add_option("version", *request.mutable_version(), "the release to go back to: 0.3, 0.2 or 0.1")
          ->required();
  };
  add("validate", Request::VALIDATE, "Check that the release can take the cluster's data.");
  add("enable", Request::ENABLE, "Check that, and for 0.1 keep it so.");
  add("cancel", Request::CANCEL, "Allow all features again.");
  return command.run(std::move(args));
}

}  // namespace quorate::cli
