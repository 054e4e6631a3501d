#include "server/shutdown.h"

#include <csignal>
#include <set>
#include <utility>

#include <spdlog/spdlog.h>
#include <unistd.h>

#include "process/notify.h"
#include "server/server.h"

namespace quorate::server {

Shutdown::Shutdown(runtime::Node& node, Services& services)
    : node_(node), services_(services), signals_(node.context(), SIGINT, SIGTERM), limit_(node.context()) {}

void Shutdown::leave() {
  if (begun_) return;
  limit_.expires_after(std::chrono::seconds(1));
  limit_.async_wait([this](boost::system::error_code error) {
    if (!error && !std::exchange(begun_, true)) hand_over();
  });
}

void Shutdown::await_signal() {
  signals_.async_wait([this](boost::system::error_code error, int signal) {
    if (error) return;
    if (std::exchange(signalled_, true)) {
      spdlog::warn("second signal: ending at once");
      _exit(exit_failed);
    }
    spdlog::info("{}: stopping", signal == SIGINT ? "SIGINT" : "SIGTERM");
    notify_service_manager("STOPPING=1");
    await_signal();
    if (!std::exchange(begun_, true)) hand_over();
  });
}

// A keyspace that sleeps has no client who would wait for its election.
void Shutdown::hand_over() {
  std::set<NodeId> connected;
  for (const auto& peer : node_.peers()) {
    if (peer.connected) connected.insert(peer.id);
  }
  for (runtime::Keyspace* keyspace : services_.replicas()) {
    if (keyspace->leader() != keyspace->self() || keyspace->byzantine() || keyspace->asleep()) continue;
    const auto voters = keyspace->status().membership.voters();
    const auto heir =
        std::ranges::find_if(voters, [&](NodeId id) { return connected.contains(node_.node_of(id)); });
    if (heir == voters.end()) continue;
    ++waiting_;
    spdlog::info("keyspace {}: handing leadership to node {:x}", keyspace->name(),
                 node_.node_of(*heir).value);
    keyspace->transfer(*heir, [this](const replica::Outcome<Bytes>&) {
      if (--waiting_ == 0) close_listeners();
    });
  }
  if (waiting_ == 0) return close_listeners();
  limit_.expires_after(std::chrono::milliseconds(500));
  limit_.async_wait([this](boost::system::error_code error) {
    if (!error) close_listeners();
  });
}

void Shutdown::close_listeners() {
  if (std::exchange(closing_, true)) return;
  limit_.cancel();
  services_.shutdown([this] { node_.stop(); });
}

}  // namespace quorate::server
