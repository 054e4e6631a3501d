// What a node tells when it is asked. logbook_events.cc has what it notes meanwhile.
#include "observatory/logbook.h"

#include <algorithm>

#include "cluster/pool.h"
#include "core/id_text.h"
#include "observatory/certificates.h"
#include "observatory/meter.h"
#include "registry/options.h"
#include "registry/registry.h"
#include "replica/far/chart.h"
#include "runtime/clock.h"

namespace quorate::server {
namespace {

std::uint32_t quorum_of(std::size_t voters, bool byzantine, std::size_t write_quorum) {
  if (voters == 0) return 1;
  if (byzantine) return static_cast<std::uint32_t>(voters - (voters - 1) / 3);
  if (write_quorum == 0 || write_quorum > voters) return static_cast<std::uint32_t>(voters / 2 + 1);
  return static_cast<std::uint32_t>(
      std::max(write_quorum, voters - write_quorum + 1));  // to write, and to elect
}

std::size_t voters_of(const dashboard::Replica& replica) {
  return static_cast<std::size_t>(std::ranges::count_if(replica.seats, &dashboard::Seat::votes));
}

}  // namespace

Logbook::Logbook(runtime::Node& node, const cluster::Pool* pool, const Config& config)
    : node_(node),
      pool_(pool),
      config_(config),
      timer_(node.context()),
      started_(runtime::now()),
      looked_at_(started_) {
  note({.kind = "start", .about = node.id(), .says = name_of(node.id()) + " started"});
  look();
}

void Logbook::show(const Keyspace& config, dashboard::Subject& subject, Trouble trouble) {
  node_.lanes().gather();
  shown_[config.name] = {&config, &subject, std::move(trouble)};
  if (runtime::Keyspace* its = replica(config.name)) meter_of(*its).keys_of = subject.keys_of();
}

void Logbook::hide(const Keyspace& config, const dashboard::Subject& subject) {
  node_.lanes().gather();
  if (const auto at = shown_.find(config.name); at != shown_.end() && at->second.subject == &subject)
    shown_.erase(at);
}

std::vector<runtime::Keyspace*> Logbook::replicas() const {
  std::vector<runtime::Keyspace*> all;
  for (const runtime::Keyspace* each : node_.keyspaces()) all.push_back(node_.find(each->id()));
  if (pool_ == nullptr) return all;
  for (const auto& [serial, row] : pool_->atlas().keyspaces()) {
    if (runtime::Keyspace* seat = pool_->replica(serial); seat != nullptr && seat->seated())
      all.push_back(seat);
  }
  return all;
}

runtime::Keyspace* Logbook::replica(const std::string& name) const {
  if (runtime::Keyspace* of_file = node_.keyspace(name); of_file != nullptr || pool_ == nullptr)
    return of_file;
  if (name == dashboard::directory_name) return pool_->replica(cluster::directory_serial);
  const cluster::KeyspaceRow* row = pool_->atlas().keyspace_named(name);
  return row != nullptr ? pool_->replica(row->serial) : nullptr;
}

dashboard::Subject* Logbook::subject(const std::string& name) const {
  const auto shown = shown_.find(name);
  return shown == shown_.end() ? nullptr : shown->second.subject;
}

Meter& Logbook::meter_of(runtime::Keyspace& replica) const {
  if (replica.probe() == nullptr) replica.attach(std::make_shared<Meter>(replica));
  return static_cast<Meter&>(*replica.probe());
}

void Logbook::add_subject(dashboard::Replica& replica) const {
  const auto shown = shown_.find(replica.keyspace);
  if (shown == shown_.end()) return;
  const Keyspace& config = *shown->second.config;
  replica.model = config.model;
  const auto url =
      std::ranges::find_if(config.client_urls, [](const auto& each) { return each.starts_with("http"); });
  if (url != config.client_urls.end()) replica.url = *url;
  if (const auto protocol = registry::find(replica.protocol); protocol && !config.options.empty()) {
    if (const auto tuned = registry::with_options(**protocol, config.options))
      replica.quorum = quorum_of(voters_of(replica), replica.byzantine, tuned->write_quorum);
  }
  shown->second.subject->describe(replica);
  replica.trouble = shown->second.trouble();
  replica.has_tls = std::ranges::any_of(config.listen, &net::Address::tls);
  replica.has_login = !shown->second.subject->open_to_anybody() ||
                      (replica.has_tls && config.tls && config.tls->demands_certificates());
}

void Logbook::add_open_ports(dashboard::Report& report) const {
  using dashboard::PortUse;
  const auto add = [&report](const std::string& keyspace, PortUse use, const std::vector<net::Address>& all,
                             const std::optional<tls::Settings>& tls) {
    for (const net::Address& address : all) {
      const bool guarded = address.tls && tls && tls->demands_certificates();
      // The permissions of its file guard a Unix socket.
      if (!guarded && address.path.empty())
        report.open_ports.push_back({keyspace, use, net::to_url(address)});
    }
  };
  for (const auto& [name, shown] : shown_) {
    const Keyspace& config = *shown.config;
    if (shown.subject->open_to_anybody() && !config.hidden)
      add(name, PortUse::clients, config.listen, config.tls);
    add(name, PortUse::metrics, config.listen_metrics, config.metrics_tls ? config.metrics_tls : config.tls);
  }
  if (!config_.peer_secrets) add("", PortUse::peers, config_.listen_peers, config_.peer_tls);
  report.peer_tls = std::ranges::any_of(config_.listen_peers, &net::Address::tls);
}

dashboard::Replica Logbook::describe(const Keyspace& config, runtime::Keyspace* log) const {
  node_.lanes().gather();
  if (log != nullptr) return describe(*log);
  dashboard::Replica replica{.keyspace = config.name, .protocol = config.protocol, .has_leaders = false};
  add_subject(replica);
  return replica;
}

dashboard::Replica Logbook::describe(runtime::Keyspace& keyspace) const {
  const auto status = keyspace.status();
  const bool directory = pool_ != nullptr && pool_->replica(cluster::directory_serial) == &keyspace;
  dashboard::Replica replica{.keyspace = directory ? dashboard::directory_name : keyspace.name(),
                             .model = directory ? "pool" : keyspace.model_name(),
                             .protocol = keyspace.protocol_name(),
                             .leader = status.leader.none() ? NodeId() : node_.node_of(status.leader),
                             .generation = status.generation.number,
                             .epoch = status.epoch.value,
                             .committed = status.committed.value,
                             .applied = status.applied.value,
                             .asleep = keyspace.asleep(),
                             .rejoining = status.rejoining,
                             .byzantine = keyspace.byzantine(),
                             .election_timeout = keyspace.settings().election_timeout};
  for (const Member& member : status.membership.members)
    replica.seats.push_back({node_.node_of(member.id), member.id, member.role == Role::voter});
  replica.quorum = quorum_of(voters_of(replica), replica.byzantine, 0);
  meter_of(keyspace).describe(replica);
  add_subject(replica);
  return replica;
}

const std::vector<dashboard::Certificate>& Logbook::certificates() {
  if (certificates_read_ && runtime::now() - *certificates_read_ < 30s) return certificates_;
  certificates_read_ = runtime::now();
  certificates_.clear();
  if (config_.peer_tls) add_certificate(certificates_, "", *config_.peer_tls);
  std::set<std::string> files;  // thousands of keyspaces may share one
  for (const auto& [name, shown] : shown_) {
    const auto& tls = shown.config->tls;
    if (tls && files.insert(tls->certificate).second) add_certificate(certificates_, name, *tls);
  }
  return certificates_;
}

dashboard::Report Logbook::report(dashboard::Span span) {
  node_.lanes().gather();
  dashboard::Report report{.name = name_of(node_.id()),
                           .zone = config_.pool.zone,
                           .version = QUORATE_VERSION,
                           .uptime = runtime::now() - started_,
                           .bytes_on_disk = node_.bytes_on_disk(),
                           .free_bytes = node_.free_bytes(),
                           .low_on_space = node_.low_on_space(),
                           .flushing = history_.flushing(1min),
                           .certificates = certificates(),
                           .points = history_.points(span)};
  const Instant since = runtime::now() - dashboard::lately;
  for (const auto& [peer, link] : links_) {
    const auto losses = std::ranges::count_if(link.losses, [since](Instant at) { return at > since; });
    report.links.push_back({peer, node_.is_linked(peer),
                            link.round_trips.empty() ? Duration() : std::ranges::min(link.round_trips),
                            static_cast<std::uint32_t>(losses), link.pings});
  }
  std::set<std::string> logs;
  for (runtime::Keyspace* each : replicas()) {
    logs.insert(each->name());
    // A seat that has not heard its leader yet knows no members.
    dashboard::Replica replica = describe(*each);
    if (replica.seats.empty()) continue;
    // A time-out that follows the links fits any distance.
    if (each->replica().chart(runtime::now()).adapts) replica.election_timeout = {};
    report.replicas.push_back(std::move(replica));
  }
  for (const auto& [name, shown] : shown_) {
    if (!logs.contains(name)) report.replicas.push_back(describe(*shown.config, nullptr));
  }
  for (dashboard::Replica& replica : report.replicas) {
    if (const auto progress = progress_.find(replica.keyspace); progress != progress_.end())
      replica.applied_before = progress->second.older;
  }
  add_open_ports(report);
  for (const dashboard::Event& event : events_) {
    if (event.at > wall_time() - 1h) report.events.push_back(event);
  }
  return report;
}

std::string Logbook::name_of(NodeId node) const {
  if (node == node_.id() && !config_.name.empty()) return config_.name;
  if (const auto told = names_.find(node); told != names_.end()) return told->second;
  if (const cluster::NodeRow* row = pool_ != nullptr ? pool_->atlas().node(node) : nullptr;
      row != nullptr && !row->machine.name.empty())
    return row->machine.name;
  if (const auto listed = config_.members.find(node);
      listed != config_.members.end() && !listed->second.name.empty())
    return listed->second.name;
  return to_hex(node);
}

std::map<NodeId, dashboard::Known> Logbook::nodes() const {
  std::map<NodeId, dashboard::Known> all{{node_.id(), {name_of(node_.id())}}};
  for (const auto& [keyspace, membership] : node_.roster().memberships()) {
    for (const Member& member : membership.members) {
      if (const NodeId node = node_.node_of(member.id)) all[node].name = name_of(node);
    }
  }
  if (pool_ == nullptr) return all;
  for (const auto& [id, row] : pool_->atlas().nodes()) {
    using cluster::Duty;
    all[id] = {name_of(id), row.machine.zone,
               row.duty == Duty::draining  ? "draining"
               : row.duty == Duty::leaving ? "leaving"
                                           : ""};
    if (row.duty == Duty::removed && id != node_.id()) all.erase(id);
  }
  return all;
}

std::vector<dashboard::Replica> Logbook::placed() const {
  std::vector<dashboard::Replica> all;
  if (pool_ == nullptr) return all;
  const cluster::Atlas& atlas = pool_->atlas();
  for (const auto& [serial, row] : atlas.keyspaces()) {
    const bool directory = serial == cluster::directory_serial;
    dashboard::Replica replica{.keyspace = directory ? dashboard::directory_name : row.spec.name,
                               .model = directory ? "pool" : row.spec.model,
                               .protocol = row.runs};
    for (const cluster::Seat& seat : row.seats) {
      if (seat.stage != cluster::Stage::gone)
        replica.seats.push_back({atlas.node_of(seat.id), seat.id, seat.stage != cluster::Stage::joining});
    }
    replica.quorum = quorum_of(voters_of(replica), false, 0);
    all.push_back(std::move(replica));
  }
  return all;
}

}  // namespace quorate::server
