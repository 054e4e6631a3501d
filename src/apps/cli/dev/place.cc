#include "cli/dev/place.h"

#include <utility>

#include "client/login.h"
#include "consul/verbs/agents.h"
#include "server/far/place_text.h"

namespace quorate::cli {
namespace {

std::string planned_places(const std::string& list, bool json) {
  constexpr std::size_t most_members = 24;
  const auto regions = parse_regions(list);
  if (!regions) throw Failure{kBadFeature, "--regions: " + regions.error()};
  if (regions->size() > most_members) throw Failure{kBadFeature, "--regions: name at most 24"};
  const replica::Chart chart = server::chart_of(*regions);
  return json ? server::place_json(chart) : server::place_text(chart);
}

std::string measured_places(const Command& command, bool json) {
  // The page takes the login as the admin service does, without the prefix.
  std::string login;
  const client::Options options = command.connect_as_operator(command.endpoints())->options();
  for (const auto& [name, value] : options.metadata) login = value.substr(client::login_prefix.size());
  std::string trouble;
  for (auto& endpoint : command.endpoints()) {
    const HttpServer server(std::move(endpoint));
    auto answer = server.ask({.method = "GET",
                              .target = json ? "/place?format=json" : "/place",
                              .token = login,
                              .as_bearer = true},
                             command.options({}).dial_timeout, command.patience());
    if (answer && answer->status == 200) return std::move(answer->body);
    if (answer && answer->status == 401)
      throw Failure{kError,
                    login.empty() ? "this needs a login: --user NAME:SECRET" : "the login is refused"};
    trouble +=
        (trouble.empty() ? "" : "; ") + server.name() + ": " +
        (answer ? "no page /place (status " + std::to_string(answer->status) + ")" : answer.error().why);
  }
  throw Failure{kError, trouble};
}

}  // namespace

int place(std::vector<std::string> args) {
  Command command("place", "Show how long a write would take under each leader and quorum.", R"(EXAMPLES
  quorate place                                 from the round trips that the members have measured
  quorate place --regions virginia,ohio,tokyo   for a cluster that does not run yet

The regions are virginia, ohio, oregon, ireland, frankfurt, tokyo and sao-paulo.)");
  std::string regions;
  const auto* planned = command.app()
                            .add_option("--regions", regions, "one for each member; asks no server")
                            ->type_name("LIST");
  return command.run(std::move(args), [&] {
    const bool json = command.format() == Format::json;
    print(planned->count() != 0 ? planned_places(regions, json) : measured_places(command, json));
    return kOk;
  });
}

}  // namespace quorate::cli
