#include "zookeeper/service/zoo_joining.h"

#include <chrono>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <random>
#include <utility>

#include <boost/asio/signal_set.hpp>
#include <spdlog/spdlog.h>

#include "runtime/holdings.h"
#include "storage/posix_disk.h"
#include "zookeeper/service/zoo_probes.h"
#include "zookeeper/service/zoo_survey.h"

namespace quorate::server {
namespace {

std::uint64_t drawn_number() {
  std::random_device device;
  return (std::uint64_t{device()} << 32U) | device();
}

std::string log_directory_of(const Config& config) {
  return config.log_directory.empty() ? config.data + "/log" : config.log_directory;
}

bool is_standalone(const Config& config) { return config.keyspaces.front().zookeeper.servers.empty(); }

// A standalone server needs no myid. If it has one, it will have that number in a later ensemble.
std::uint64_t own_number(const Config& config) {
  std::uint64_t number = 0;
  if (is_standalone(config) && std::ifstream(config.data + "/myid") >> number &&
      number <= highest_server_number)
    return number;
  return server_number(config.id);
}

std::string directories_of(const Config& config) {
  return config.log_directory.empty() ? config.data : config.data + " and " + config.log_directory;
}

net::PeersConfig as_server(net::PeersConfig links, std::uint64_t number) {
  links.self = id_of_server(number);
  return links;
}

class WaitingRoom final : private net::PeersHandler {
 public:
  WaitingRoom(const Config& config, const net::PeersConfig& links, ZooReport own)
      : config_(config),
        own_(std::move(own)),
        list_(own_.list()),
        links_(context_, as_server(links, own_.number), *this),
        probes_(context_, config) {}

  std::expected<std::optional<ZooPlace>, std::string> wait() {
    for (const auto& address : config_.listen_peers) {
      if (auto port = links_.listen(address); !port) return std::unexpected(port.error());
    }
    if (auto listening = probes_.listen(); !listening) return std::unexpected(listening.error());
    links_.answer_with([this](const std::string& question) { return answer(question); });
    signals_.async_wait([this](const boost::system::error_code&, int) { context_.stop(); });
    opened_ = std::chrono::steady_clock::now();
    ask();
    context_.run();
    if (!entry_.foreign) return entry_.place;
    return std::unexpected(fmt::format(
        "server.{} serves another ensemble than the one whose data is in {}. That data may be the last copy. "
        "To go on with it, stop all servers, move all but myid out of the directories of the others, and "
        "start this one with --force-new-cluster. To give it up, move all but myid out of this server's",
        *entry_.foreign, directories_of(config_)));
  }

 private:
  void received(NodeId, KeyspaceId, Bytes) override {}
  [[nodiscard]] std::vector<net::Known> members() const override { return {}; }
  // A member has dialled this server as one of its own. Listed servers are asked, and speak for themselves.
  void met(NodeId peer, const net::Hosted&) override {
    if (!list_.contains(server_number(peer))) caller_ = server_number(peer);
  }

  // A question with news ends the pause.
  std::string answer(const std::string& question) {
    const auto asker = decode_report(question);
    if (!asker) return encode_report(own_);
    if (ZooServers theirs = as_servers(asker->members, {}); theirs.contains(own_.number)) {
      fellows_ = std::move(theirs);
      met(asker->id, {});
    }
    if (list_.contains(asker->number) && std::exchange(questions_[asker->number], question) != question) {
      news_ = true;
      pause_.cancel();
    }
    return encode_report(own_);
  }

  void ask() {
    news_ = false;
    survey(links_, config_, own_, {list_, fellows_}, [this](const ZooReports& others) { decide(others); });
  }

  // After a `reconfig` the file may lack the servers that have the data. They dial every second.
  [[nodiscard]] std::string against_founding() const {
    constexpr auto listening_time = 3s;
    if (caller_) {
      return fmt::format(
          "server.{} has this server in its ensemble: waiting until a leader has added it again. To begin "
          "anew instead, stop that ensemble and restart this server",
          *caller_);
    }
    if (list_.size() > 1 || std::chrono::steady_clock::now() - opened_ >= listening_time) return {};
    return "no data here: listening for a moment, in case an ensemble has this server as a member";
  }

  void decide(const ZooReports& others) {
    entry_ = enter_ensemble(own_, others);
    if (entry_.place && entry_.place->cluster.none()) {
      if (std::string why = against_founding(); !why.empty()) entry_ = {.awaited = std::move(why)};
    }
    if (entry_.place || entry_.foreign) return context_.stop();
    if (std::exchange(awaited_, entry_.awaited) != entry_.awaited) spdlog::info("{}", awaited_);
    pause_.expires_after(news_ ? 10ms : 400ms);
    pause_.async_wait([this](const boost::system::error_code&) { ask(); });
  }

  const Config& config_;
  ZooReport own_;
  ZooServers list_;                      // of its file
  ZooServers fellows_;                   // the members of an ensemble that has this server among them
  std::optional<std::uint64_t> caller_;  // one of those that the file does not list
  boost::asio::io_context context_{1};
  boost::asio::signal_set signals_{context_, SIGINT, SIGTERM};
  boost::asio::steady_timer pause_{context_};
  net::Peers links_;
  ZooProbes probes_;
  std::chrono::steady_clock::time_point opened_;
  std::map<std::uint64_t, std::string> questions_;  // the last of each server
  bool news_ = false;
  std::string awaited_;
  ZooEntry entry_;
};

// The identity is replaced afterwards. So a crash in between leaves a server that waits again.
std::expected<void, std::string> set_data_aside(const Config& config) {
  namespace fs = std::filesystem;
  for (const fs::path& old : {fs::path(config.data) / "state", fs::path(log_directory_of(config))}) {
    std::error_code error;
    if (!fs::exists(old, error) && !error) continue;
    const fs::path aside = old.string() + ".removed";
    fs::remove_all(aside, error);
    if (!error) fs::rename(old, aside, error);
    if (error) return std::unexpected("can not move " + old.string() + " aside: " + error.message());
    if (auto synced = storage::sync_directory_at(old.parent_path().string()); !synced)
      return std::unexpected(synced.error().what);
    spdlog::info("the outdated data is kept in {}, which may be deleted", aside.string());
  }
  return {};
}

// The id of a new ensemble is drawn, so that the data of an earlier one with the same list never fits it.
runtime::Identity identity_at(const ZooPlace& place, const Config& config) {
  runtime::Identity identity;
  identity.node = place.id;
  identity.cluster = place.cluster.none() ? ClusterId(drawn_number() | 1U) : place.cluster;
  identity.token = config.cluster;
  for (const auto& [number, server] : place.first) {
    const NodeId id = id_of_server(number);
    identity.initial[id] = config.members.at(is_standalone(config) ? config.id : id);
    if (server.observer) identity.observers.insert(id);
  }
  return identity;
}

std::expected<runtime::Identity, std::string> if_its_own(const runtime::Identity& kept,
                                                         const Config& config) {
  if (kept.token != config.cluster) {
    return std::unexpected(fmt::format(R"(data directory {} belongs to cluster "{}", and no zoo.cfg made it)",
                                       config.data, kept.token));
  }
  if (is_standalone(config) || server_number(kept.node) == server_number(config.id)) return kept;
  return std::unexpected(fmt::format(
      "data directory {0} belongs to server.{1}, and this is {2}. Give this server the number {1}, "
      "in myid and in the server.N lines. Or empty the directory, if other servers have the data",
      config.data, server_number(kept.node), config.name));
}

}  // namespace

std::expected<std::optional<runtime::Identity>, std::string> join_ensemble(const Config& config,
                                                                           runtime::DataDirectory& directory,
                                                                           const net::PeersConfig& links) {
  const auto& kept = directory.identity();
  const bool has_data = runtime::holds_log(log_directory_of(config)).value_or(true) ||
                        runtime::holds_states(config.data + "/state").value_or(true);
  if (kept && !kept->removed && has_data) return if_its_own(*kept, config);
  if (has_data && !kept) {
    return std::unexpected(fmt::format(
        "there is data in {}, and {}/identity is missing, so nothing tells whose it is. Bring that file "
        "back. "
        "Or move all but myid out of there: the server then gets the data from the others, or begins anew",
        directories_of(config), config.data));
  }
  if (has_data && is_standalone(config)) {
    return std::unexpected(fmt::format(
        "the ensemble has removed this server. List the servers of the ensemble in {}. Or go on alone with "
        "the old data, by --force-new-cluster. Or move all but myid out of {}, to begin anew",
        config.source, directories_of(config)));
  }
  ZooReport own = report_from(config, own_number(config));
  own.state = has_data ? ZooState::outdated : ZooState::empty;
  if (has_data && kept) own.cluster = kept->cluster;
  own.ticket = fmt::format("{:x}{:x}", drawn_number(), drawn_number());
  std::expected<std::optional<ZooPlace>, std::string> place = enter_ensemble(own, {}).place;
  if (!is_standalone(config)) place = WaitingRoom(config, links, own).wait();
  if (!place) return std::unexpected(place.error());
  if (!*place) return std::nullopt;
  if (auto aside = has_data ? set_data_aside(config) : std::expected<void, std::string>(); !aside)
    return std::unexpected(aside.error());
  runtime::Identity identity = identity_at(**place, config);
  if (kept) return directory.begin(identity);  // a node does not open the directory of another id
  return identity;
}

}  // namespace quorate::server
