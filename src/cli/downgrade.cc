#include "cli/downgrade.h"

#include <fmt/format.h>

#include "cli/command.h"
#include "cli/text.h"
#include "client/etcd.h"

namespace quorate::cli {

int downgrade(std::vector<std::string> args) {
  using Request = client::rpc::pb::DowngradeRequest;
  Command command(
      "downgrade", "Prepare a cluster to go back to the previous release.",
      R"(The target is 3.4. The cluster announces etcd's version 3.5, so etcd's tools name the previous release of
Quorate by the version before that. The way back to etcd itself is 'quorate mirror'.

While a downgrade is enabled, the cluster refuses what the previous release could not follow. Replace the
binary of one member at a time. The downgrade stays enabled until it is cancelled.

EXAMPLES
  quorate downgrade validate 3.4
  quorate downgrade enable 3.4
  quorate downgrade cancel)");
  Request request;
  const auto add = [&](const char* name, Request::DowngradeAction action, const char* summary) {
    auto& app = command.sub(name, summary, [&, name, action] {
      constexpr client::Rpc<Request, client::rpc::pb::DowngradeResponse> rpc{
          "/etcdserverpb.Maintenance/Downgrade"};
      request.set_action(action);
      const std::string version = expect(command.connect()->call(rpc, request)).version();
      print(command.format() == Format::json
                ? fmt::format("{{\"version\":{}}}\n", json_string(version))
                : fmt::format("Downgrade {} success, cluster version {}\n", name, version));
      return kOk;
    });
    if (action != Request::CANCEL)
      app.add_option("version", *request.mutable_version(), "the target")->required();
  };
  add("validate", Request::VALIDATE, "Check that the previous release can take the cluster's data.");
  add("enable", Request::ENABLE, "Check that, and keep it so.");
  add("cancel", Request::CANCEL, "Allow all features again.");
  return command.run(std::move(args));
}

}  // namespace quorate::cli
