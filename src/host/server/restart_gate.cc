#include "server/restart_gate.h"

#include "server/logless.h"

namespace quorate::server {
namespace {

// These paths show no data and need no login. Supervisors must reach them, or they would restart the node.
bool is_public_page(std::string_view path) {
  const bool dashboard_file = path == "/ui" || (path.starts_with("/ui/") && !path.starts_with("/ui/api/"));
  return dashboard_file || path == "/health" || path == "/metrics" || path == "/version" ||
         path.starts_with("/livez") || path.starts_with("/readyz") || path.starts_with("/grpc.health.v1.");
}

}  // namespace

std::unique_ptr<http::Gate> make_restart_gate(const Premises& premises) {
  if (premises.log == nullptr || premises.config.far.witness ||
      find_logless(premises.config.protocol) != nullptr)
    return nullptr;
  return std::make_unique<http::Gate>(
      premises.io,
      http::Gate::Rules{
          .is_open = [log = premises.log] { return log->replayed(); },
          .exempts = is_public_page,
          .reason = "this member has not caught up with a quorum since it started, so its state may be "
                    "outdated and it serves nothing yet. Start the other members. If they are lost for good, "
                    "stop this one and run `quorate recover` with its data directory"});
}

}  // namespace quorate::server
