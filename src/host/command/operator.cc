#include "command/operator.h"

#include <algorithm>
#include <utility>

namespace quorate::cli {
namespace {

constexpr client::Rpc<quoratepb::DescribeRequest, quoratepb::Description> describe_rpc{
    "/quoratepb.Admin/Describe", false};

// Any answer counts, also the refusal of a server that does not know the call.
std::expected<Reached, client::Status> ask_endpoint(const Command& command, const client::Endpoint& endpoint,
                                                    std::chrono::nanoseconds limit) {
  client::Options options = command.options({endpoint});
  options.dial_timeout = std::min(options.dial_timeout, limit);
  options.command_timeout = std::min(options.command_timeout, limit);
  auto about = client::Client(std::move(options)).call(describe_rpc, quoratepb::DescribeRequest());
  if (about) return Reached{.has_admin = true, .about = *std::move(about)};
  const client::Code code = about.error().code;
  if (code == client::Code::unavailable || code == client::Code::deadline_exceeded)
    return std::unexpected(about.error());
  Reached older;
  older.about.set_model("etcd");
  return older;
}

// Moves the endpoint that answers to the front. Each gets only a moment at first, so that those which hang
// cost little. The full time-outs apply if none is that quick.
std::expected<Reached, client::Status> first_to_answer(const Command& command,
                                                       std::vector<client::Endpoint>& endpoints) {
  using std::chrono::nanoseconds;
  std::vector<nanoseconds> limits{nanoseconds::max()};
  if (endpoints.size() > 1) limits.insert(limits.begin(), std::chrono::seconds(1));
  client::Status failure;
  for (const nanoseconds limit : limits) {
    for (auto endpoint = endpoints.begin(); endpoint != endpoints.end(); ++endpoint) {
      auto reached = ask_endpoint(command, *endpoint, limit);
      if (!reached) {
        failure = reached.error();
        continue;
      }
      std::ranges::rotate(endpoints, endpoint);
      reached->client =
          reached->has_admin ? command.connect_as_operator(endpoints) : command.connect(endpoints);
      return reached;
    }
  }
  return std::unexpected(failure);
}

}  // namespace

Reached reach(const Command& command) {
  command.allow_any_model();
  std::vector<client::Endpoint> endpoints = command.endpoints();
  Reached reached = expect(first_to_answer(command, endpoints));
  command.prefer(std::move(endpoints));
  return reached;
}

Reached reach_pool(const Command& command) {
  Reached reached = reach(command);
  const std::string url = reached.about.pool_url();
  if (url.empty()) return reached;
  std::vector<client::Endpoint> guard = command.endpoints(url);
  const std::string where =
      "the endpoint does not run the pool: keyspace '" + reached.about.pool_keyspace() + "' does, at " + url;
  if (reached.client->endpoint().tls && !guard.front().tls && !command.user_and_password().empty())
    throw Failure{kError,
                  where + ". That port has no TLS, so name it with --endpoints to send the login there"};
  // A node that listens on all its addresses is reached where the user has reached it.
  if (client::Endpoint& only = guard.front(); only.host == "0.0.0.0" || only.host == "::") {
    if (reached.client->endpoint().path.empty()) only.host = reached.client->endpoint().host;
  }
  auto guarding = first_to_answer(command, guard);
  if (guarding) return *std::move(guarding);
  throw Failure{kError, where + ": " + guarding.error().message};
}

}  // namespace quorate::cli
