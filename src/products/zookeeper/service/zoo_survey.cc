#include "zookeeper/service/zoo_survey.h"

#include <map>
#include <memory>
#include <utility>

#include "config/reachable.h"

namespace quorate::server {
namespace {

ZooReport report_in(const std::expected<net::Invite, std::string>& invite, std::uint64_t number) {
  if (!invite) return {.number = number, .why_silent = one_line(invite.error())};
  if (invite->answer.empty()) return {.state = ZooState::old_release, .number = number};
  auto report = decode_report(invite->answer);
  if (!report) return {.number = number, .why_silent = "its answer can not be read"};
  if (report->number == number) return *std::move(report);
  return {.number = number, .why_silent = "server." + std::to_string(report->number) + " has its address"};
}

}  // namespace

ZooReport report_from(const Config& config, std::uint64_t number) {
  const Zookeeper& zookeeper = config.keyspaces.front().zookeeper;
  return {.number = number, .file = zookeeper.servers, .reconfig = zookeeper.reconfig};
}

bool dials_with_tls(const Config& config) {
  return config.peer_tls && (config.listen_peers.empty() || config.listen_peers.front().tls);
}

void survey(net::Peers& links, const Config& config, const ZooReport& own,
            const std::vector<ZooServers>& lists, std::function<void(ZooReports)> done) {
  constexpr auto answer_limit = 2s;
  std::map<std::pair<std::uint64_t, std::string>, net::Address> places;
  for (const ZooServers& list : lists) {
    for (const auto& [number, server] : list) {
      if (number == own.number || is_wildcard(server.peer.host)) continue;
      const net::Address address{server.peer.host, server.peer.port, dials_with_tls(config)};
      places[{number, net::to_url(address)}] = address;
    }
  }
  if (places.empty()) return done({});
  struct Round {
    std::size_t open;
    std::function<void(ZooReports)> done;
    ZooReports reports = {};
  };
  const auto round = std::make_shared<Round>(places.size(), std::move(done));
  for (const auto& [place, address] : places) {
    // Release 0.2 answers whoever asks about a member. So each server is asked about itself.
    const net::Hello hello{
        .peer_urls = {place.second}, .claims = id_of_server(place.first), .question = encode_report(own)};
    links.ask({address, hello}, answer_limit, [round, number = place.first](const auto& invite) {
      ZooReport& report = round->reports[number];
      if (report.state == ZooState::silent) report = report_in(invite, number);
      if (--round->open == 0) round->done(std::move(round->reports));
    });
  }
}

}  // namespace quorate::server
