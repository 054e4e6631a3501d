#include "zookeeper/api/numbers.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdlib>
#include <filesystem>
#include <iterator>
#include <numeric>
#include <optional>

#include <fmt/format.h>
#include <sys/resource.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "zookeeper/api/conversation.h"
#include "zookeeper/api/namespace_numbers.h"
#include "zookeeper/api/port.h"
#include "zookeeper/api/words.h"

namespace quorate::api::zookeeper {

namespace {

template <class Number>
std::int64_t whole(Number number) {
  return static_cast<std::int64_t>(number);
}

struct Single {
  const char* name;
  Value value;
  bool grows = false;  // a counter
};

struct Series {
  const char* name;
  Summary summary;
  std::optional<Durations> spread = {};  // where quantiles are told
};

Summary in_milliseconds(const Durations& times) {
  return {.count = std::accumulate(times.counts.begin(), times.counts.end(), std::uint64_t{0}),
          .sum = times.sum * 1e3,
          .least = times.least * 1e3,
          .most = times.most * 1e3};
}

// In milliseconds. Within a bucket, the times are taken as evenly spread.
double quantile(const Durations& times, double part) {
  const double wanted = part * static_cast<double>(in_milliseconds(times).count);
  double below = 0;
  for (std::size_t i = 0; i < times.counts.size(); ++i) {
    const auto here = static_cast<double>(times.counts[i]);
    if (here != 0 && below + here >= wanted) {
      const double low = std::max(times.least, i == 0 ? 0 : times.bounds[i - 1]);
      const double high = i < times.bounds.size() ? std::min(times.most, times.bounds[i]) : times.most;
      return (low + (high - low) * (wanted - below) / here) * 1e3;
    }
    below += here;
  }
  return 0;
}

std::int64_t open_files() {
  std::error_code error;
  const std::filesystem::directory_iterator all("/proc/self/fd", error);
  return error ? 0 : std::distance(begin(all), end(all)) - 1;
}

std::int64_t most_files() {
  rlimit limit{};
  return ::getrlimit(RLIMIT_NOFILE, &limit) == 0 ? whole(limit.rlim_cur) : 0;
}

std::vector<Series> all_series(const Port& port, const NodeFacts& facts) {
  const Counts& counts = port.counts;
  const Arrivals& arrivals = counts.arrivals;
  return {{"readlatency", in_milliseconds(counts.reads), counts.reads},
          {"updatelatency", in_milliseconds(counts.updates), counts.updates},
          {"fsynctime", in_milliseconds(port.backend().flush_times()), port.backend().flush_times()},
          {"propagation_latency", in_milliseconds(arrivals.applied), arrivals.applied},
          {"commit_propagation_latency", in_milliseconds(arrivals.commits), arrivals.commits},
          {"quorum_ack_latency", in_milliseconds(arrivals.quorum_acks), arrivals.quorum_acks},
          {"proposal_latency", in_milliseconds(arrivals.received), arrivals.received},
          {"proposal_ack_creation_latency", in_milliseconds(arrivals.logged), arrivals.logged},
          {"inflight_snap_count", facts.sending},
          {"dbinittime", arrivals.start},
          {"startup_txns_load_time", arrivals.replay},
          {"startup_txns_loaded", arrivals.replayed},
          {"follower_sync_time", arrivals.follower_syncs},
          {"observer_sync_time", arrivals.observer_syncs},
          {"snapshottime", in_milliseconds(facts.snapshots)},
          {"election_time", counts.leadership.elections},
          {"unavailable_time", counts.leadership.elections},
          {"leader_unavailable_time", counts.leadership.won},
          {"node_created_watch_count", counts.triggers[0].all()},
          {"node_deleted_watch_count", counts.triggers[1].all()},
          {"node_changed_watch_count", counts.triggers[2].all()},
          {"node_children_watch_count", counts.triggers[3].all()},
          {"connection_token_deficit", port.throttle().deficits()}};
}

std::vector<Single> of_requests(const Port& port) {
  const Counts& counts = port.counts;
  const Buffers answers = answer_sizes(port);
  return {{"avg_latency", counts.traffic.latency.average()},
          {"max_latency", whole(counts.traffic.latency.most)},
          {"min_latency", whole(counts.traffic.latency.least)},
          {"packets_received", whole(counts.traffic.received), true},
          {"packets_sent", whole(counts.traffic.sent), true},
          {"outstanding_requests", whole(port.unanswered())},
          {"last_client_response_size", answers.last},
          {"max_client_response_size", answers.most},
          {"min_client_response_size", answers.least},
          {"bytes_received_count", whole(counts.bytes_received), true},
          {"response_bytes", whole(counts.bytes_sent), true},
          {"watch_bytes", whole(counts.watch_bytes), true},
          {"large_requests_rejected", whole(port.outstanding().rejected()), true}};
}

std::vector<Single> of_connections(const Port& port, const NodeFacts& facts, std::size_t askers) {
  const Counts& counts = port.counts;
  return {{"num_alive_connections", whole(port.conversations().size() + askers)},
          {"auth_failed_count", whole(counts.failed_proofs), true},
          {"connection_rejected", whole(counts.rejected), true},
          {"connection_request_count", whole(counts.opened + counts.moved), true},
          {"connection_revalidate_count", whole(counts.moved), true},
          {"connection_drop_count", whole(counts.dropped), true},
          {"connection_drop_probability", port.throttle().drop_probability()},
          {"cnxn_closed_without_zk_server_running", whole(counts.closed_without_leader), true},
          {"sessionless_connections_expired", whole(counts.never_greeted), true},
          {"non_mtls_local_conn_count", whole(counts.plain_local), true},
          {"non_mtls_remote_conn_count", whole(counts.plain_remote), true},
          {"insecure_admin_count", whole(counts.plain_commands), true},
          {"outstanding_tls_handshake", whole(facts.handshakes)},
          {"unsuccessful_handshake", whole(facts.failed_handshakes), true},
          {"ensemble_auth_success", whole(counts.named_right), true},
          {"ensemble_auth_fail", whole(counts.named_wrong), true},
          {"ensemble_auth_skip", whole(counts.named_unchecked), true}};
}

std::vector<Single> of_state(const Port& port, const NodeFacts& facts) {
  const auto state = port.model().statistics();
  const Leadership& leadership = port.counts.leadership;
  const auto led = leadership.led(state.applied.changes);
  return {{"uptime", whole(std::chrono::duration_cast<milliseconds>(port.uptime()).count())},
          {"znode_count", whole(state.nodes)},
          {"watch_count", whole(state.watches)},
          {"ephemerals_count", whole(state.ephemerals)},
          {"approximate_data_size", whole(state.data_bytes)},
          {"global_sessions", whole(state.sessions)},
          {"local_sessions", whole(port.backend().read_only() ? port.conversations().size() : 0)},
          {"stale_sessions_expired", whole(state.applied.expired_sessions), true},
          {"commit_count", whole(state.applied.changes), true},
          {"proposal_count", whole(led), true},
          {"learner_commit_received_count", whole(state.applied.changes - led), true},
          {"learner_proposal_received_count", whole(port.counts.arrivals.proposals), true},
          {"snap_count", whole(facts.sent), true},
          {"looking_count", whole(leadership.lookings), true},
          {"open_file_descriptor_count", open_files()},
          {"max_file_descriptor_count", most_files()}};
}

std::vector<Single> of_role(const Port& port, const NodeFacts& facts) {
  const auto standing = port.backend().standing();
  if (standing.role == Role::standalone) return {};
  const Single quorum{"quorum_size", whole(standing.voters)};
  if (standing.role == Role::observer) return {quorum, {"observer_master_id", whole(standing.leader)}};
  if (standing.role != Role::leader) return {quorum};
  const auto awaited = std::ranges::count_if(
      facts.servers, [](const ServerFacts& each) { return each.connected && !each.votes && !each.observer; });
  const Buffers proposals = proposal_sizes(port);
  return {quorum,
          {"followers", whole(standing.followers)},  // 3.4 has it so
          {"learners", whole(standing.followers + standing.observers)},
          {"synced_followers", whole(standing.followers)},
          {"synced_non_voting_followers", whole(awaited)},
          {"synced_observers", whole(standing.observers) - awaited},
          {"pending_syncs", whole(port.outstanding().syncs())},
          {"leader_uptime",
           whole(std::chrono::duration_cast<milliseconds>(port.counts.leadership.age()).count())},
          {"last_proposal_size", proposals.last},
          {"min_proposal_size", proposals.least},
          {"max_proposal_size", proposals.most}};
}

std::vector<Single> all_singles(const Port& port, const NodeFacts& facts, std::size_t askers) {
  std::vector<Single> all;
  for (const auto& part :
       {of_requests(port), of_connections(port, facts, askers), of_state(port, facts), of_role(port, facts)})
    all.insert(all.end(), part.begin(), part.end());
  return all;
}

void add_series(std::vector<Named>& all, const Series& series) {
  add_summary(all, series.name, series.summary);
  if (!series.spread) return;
  constexpr std::pair<const char*, double> parts[] = {
      {"p50", .5}, {"p95", .95}, {"p99", .99}, {"p999", .999}};
  for (const auto& [tag, part] : parts)
    all.push_back({fmt::format("{}_{}", tag, series.name), whole(quantile(*series.spread, part))});
}

const char* doing(Role role) {
  return role == Role::leader ? "leading" : role == Role::observer ? "observing" : "following";
}

Buffers buffers_of(std::size_t last, std::size_t least, std::size_t most) {
  return last == 0 ? Buffers() : Buffers{whole(last), whole(least), whole(most)};
}

}  // namespace

std::string shown(const Value& value) {
  if (const auto* text = std::get_if<std::string>(&value)) return *text;
  if (const auto* number = std::get_if<std::int64_t>(&value)) return std::to_string(*number);
  std::string text = fmt::format("{:.4f}", std::get<double>(value));  // ZooKeeper keeps four places
  text.erase(text.find_last_not_of('0') + 1);
  return text.ends_with('.') ? text + '0' : text;
}

void add_summary(std::vector<Named>& all, std::string_view name, const Summary& summary) {
  const auto add = [&](const char* part, Value value) {
    all.push_back({fmt::format("{}_{}", part, name), std::move(value)});
  };
  add("avg", summary.average());
  add("min", whole(summary.least));
  add("max", whole(summary.most));
  add("cnt", whole(summary.count));
  add("sum", whole(std::round(summary.sum)));
}

Buffers answer_sizes(const Port& port) {
  return buffers_of(port.counts.answers.last, port.counts.answers.least, port.counts.answers.most);
}

Buffers proposal_sizes(const Port& port) {
  const auto applied = port.model().statistics().applied;
  return buffers_of(applied.last_size, applied.least_size, applied.most_size);
}

std::vector<Named> numbers(const Port& port, std::size_t askers) {
  const Role role = port.backend().standing().role;
  const NodeFacts facts = port.backend().facts();
  std::vector<Named> all = {{"version", std::string(server_version)},
                            {"server_state", std::string(to_string(role))}};
  if (role == Role::leader || role == Role::follower || role == Role::observer)
    all.push_back({"peer_state", fmt::format("{} - {}", doing(role), facts.phase())});
  for (auto& single : all_singles(port, facts, askers)) all.push_back({single.name, std::move(single.value)});
  for (const auto& series : all_series(port, facts)) add_series(all, series);
  add_namespaces(all, port.model());
  return all;
}

std::string metrics_page(const Port& port) {
  const NodeFacts facts = port.backend().facts();
  std::string out;
  const auto to = std::back_inserter(out);
  for (const auto& [name, value, grows] : all_singles(port, facts, 0))
    fmt::format_to(to, "# TYPE {0} {1}\n{0} {2}\n", name, grows ? "counter" : "gauge", shown(value));
  for (const auto& [name, summary, spread] : all_series(port, facts)) {
    fmt::format_to(to, "# TYPE {} summary\n", name);
    for (const double part : {.5, .9, .95, .99, .999}) {
      if (spread)
        fmt::format_to(to, "{}{{quantile=\"{}\"}} {}\n", name, part, shown(quantile(*spread, part)));
    }
    fmt::format_to(to, "{0}_count {1}\n{0}_sum {2}\n", name, summary.count, shown(summary.sum));
  }
  write_namespaces(out, port.model());
  port.backend().write_metrics(out);
  return out;
}

std::vector<Named> configuration(const Port& port) {
  const Settings& settings = port.settings();
  const NodeFacts facts = port.backend().facts();
  const Role role = port.backend().standing().role;
  const auto port_number = [](std::uint16_t number) { return number == 0 ? -1 : whole(number); };
  std::vector<Named> all = {
      {"clientPort", port_number(settings.client_port)},
      {"secureClientPort", port_number(settings.secure_client_port)},
      {"dataDir", settings.data_directory},
      {"dataDirSize", whole(facts.data_bytes)},
      {"dataLogDir", settings.log_directory.empty() ? settings.data_directory : settings.log_directory},
      {"dataLogSize", whole(facts.log_bytes)},
      {"tickTime", whole(settings.tick.count())},
      {"maxClientCnxns", whole(settings.max_from_host)},
      {"minSessionTimeout", whole(settings.min_timeout.count())},
      {"maxSessionTimeout", whole(settings.max_timeout.count())},
      {"clientPortListenBacklog", whole(settings.tuning.listen_backlog)},
      {"serverId", whole(role == Role::standalone ? 0 : facts.number)},
  };
  const ServerFacts* own = facts.server(facts.number);
  if (own == nullptr) return all;
  all.insert(all.end(), {{"initLimit", whole(settings.tuning.init_limit)},
                         {"syncLimit", whole(settings.tuning.sync_limit)},
                         {"electionAlg", whole(3)},  // the only one that ZooKeeper has left
                         {"electionPort", whole(own->election_port)},
                         {"quorumPort", whole(own->quorum_port)},
                         {"peerType", whole(own->observer)}});
  return all;
}

std::vector<Named> environment() {
  std::array<char, 256> host{};
  ::gethostname(host.data(), host.size() - 1);
  utsname system{};
  ::uname(&system);
  const std::string machine = system.machine;
  std::error_code ignored;
  // Java asks the user database, which may block.
  const auto variable = [](const char* name) {
    const char* value = std::getenv(name);
    return std::string(value == nullptr ? "?" : value);
  };
  return {{"zookeeper.version", std::string(server_version)},
          {"host.name", std::string(host.data())},
          {"os.name", std::string(system.sysname)},
          {"os.arch", machine == "x86_64" ? std::string("amd64") : machine},
          {"os.version", std::string(system.release)},
          {"user.name", variable("USER")},
          {"user.home", variable("HOME")},
          {"user.dir", std::filesystem::current_path(ignored).string()}};
}

}  // namespace quorate::api::zookeeper
