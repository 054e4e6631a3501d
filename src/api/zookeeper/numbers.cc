#include "api/zookeeper/numbers.h"

#include <cmath>
#include <filesystem>
#include <iterator>

#include <fmt/format.h>
#include <sys/resource.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "api/zookeeper/conversation.h"
#include "api/zookeeper/port.h"
#include "api/zookeeper/words.h"

namespace quorate::api::zookeeper {

namespace {

std::uint64_t total(const Durations& times) {
  std::uint64_t all = 0;
  for (const auto count : times.counts) all += count;
  return all;
}

// The bound below which so large a part of them was, in milliseconds.
double quantile(const Durations& times, double part) {
  const auto wanted = static_cast<std::uint64_t>(std::ceil(part * static_cast<double>(total(times))));
  std::uint64_t below = 0;
  for (std::size_t i = 0; i < times.bounds.size(); ++i) {
    below += times.counts[i];
    if (below >= wanted && wanted != 0) return times.bounds[i] * 1e3;
  }
  return wanted == 0 ? 0 : times.bounds.back() * 1e3;
}

constexpr std::pair<const char*, double> quantiles[] = {
    {"p50", .5}, {"p95", .95}, {"p99", .99}, {"p999", .999}};

void add_times(std::vector<Number>& all, const std::string& name, const Durations& times) {
  const auto count = static_cast<double>(total(times));
  all.push_back({"avg_" + name, count == 0 ? 0 : times.sum * 1e3 / count});
  all.push_back({"cnt_" + name, count, true});
  all.push_back({"sum_" + name, std::round(times.sum * 1e3), true});
  for (const auto& [tag, part] : quantiles)
    all.push_back({fmt::format("{}_{}", tag, name), quantile(times, part)});
}

double open_files() {
  std::error_code error;
  const std::filesystem::directory_iterator all("/proc/self/fd", error);
  return error ? 0 : static_cast<double>(std::distance(begin(all), end(all)) - 1);
}

double most_files() {
  rlimit limit{};
  return ::getrlimit(RLIMIT_NOFILE, &limit) == 0 ? static_cast<double>(limit.rlim_cur) : 0;
}

struct Timed {
  const char* name;
  Durations times;
};
std::vector<Timed> timed(const Port& port) {
  return {{"readlatency", port.counts.reads},
          {"updatelatency", port.counts.updates},
          {"fsynctime", port.backend().flush_times()}};
}

std::vector<Number> plain_numbers(const Port& port) {
  const auto& counts = port.counts;
  const auto state = port.model().statistics();
  const auto standing = port.backend().standing();
  const auto number = [](auto value) { return static_cast<double>(value); };
  std::vector<Number> all = {
      {"avg_latency", counts.traffic.latency.average()},
      {"max_latency", std::floor(counts.traffic.latency.most)},
      {"min_latency", std::floor(counts.traffic.latency.least)},
      {"packets_received", number(counts.traffic.received), true},
      {"packets_sent", number(counts.traffic.sent), true},
      {"num_alive_connections", number(port.conversations().size())},
      {"outstanding_requests", number(port.unanswered())},
      {"uptime", number(std::chrono::duration_cast<milliseconds>(port.uptime()).count())},
      {"znode_count", number(state.nodes)},
      {"watch_count", number(state.watches)},
      {"ephemerals_count", number(state.ephemerals)},
      {"approximate_data_size", number(state.data_bytes)},
      {"global_sessions", number(state.sessions)},
      {"local_sessions", 0},
      {"open_file_descriptor_count", open_files()},
      {"max_file_descriptor_count", most_files()},
      {"last_client_response_size", number(counts.answers.last)},
      {"max_client_response_size", number(counts.answers.most)},
      {"min_client_response_size", number(counts.answers.least)},
      {"auth_failed_count", number(counts.failed_proofs), true},
      {"connection_rejected", number(counts.rejected), true},
      {"connection_request_count", number(counts.opened + counts.moved), true},
      {"connection_revalidate_count", number(counts.moved), true},
      {"bytes_received_count", number(counts.bytes_received), true},
      {"response_bytes", number(counts.bytes_sent), true},
  };
  if (standing.role != Role::standalone) all.push_back({"quorum_size", number(standing.voters)});
  if (standing.role == Role::leader) {
    all.push_back({"followers", number(standing.followers)});  // 3.4 has it so
    all.push_back({"learners", number(standing.followers + standing.observers)});
    all.push_back({"synced_followers", number(standing.followers)});
    all.push_back({"synced_observers", number(standing.observers)});
    all.push_back({"pending_syncs", 0});
  }
  return all;
}

}  // namespace

std::string shown(double value) {
  std::string text = fmt::format("{:.4f}", value);  // ZooKeeper keeps four places
  text.erase(text.find_last_not_of('0') + 1);
  if (text.ends_with('.')) text.pop_back();
  return text;
}

std::vector<Number> numbers(const Port& port) {
  auto all = plain_numbers(port);
  for (const auto& [name, times] : timed(port)) add_times(all, name, times);
  return all;
}

std::string metrics_page(const Port& port) {
  std::string out;
  const auto to = std::back_inserter(out);
  for (const auto& [name, value, counts] : plain_numbers(port)) {
    fmt::format_to(to, "# TYPE {0} {1}\n{0} {2}\n", name, counts ? "counter" : "gauge", shown(value));
  }
  for (const auto& [name, times] : timed(port)) {
    fmt::format_to(to, "# TYPE {} summary\n", name);
    for (const auto& [tag, part] : quantiles)
      fmt::format_to(to, "{}{{quantile=\"{}\"}} {}\n", name, part, shown(quantile(times, part)));
    fmt::format_to(to, "{0}_count {1}\n{0}_sum {2}\n", name, total(times), shown(times.sum * 1e3));
  }
  port.backend().write_metrics(out);
  return out;
}

std::vector<std::pair<std::string, std::string>> configuration(const Port& port) {
  const Settings& settings = port.settings();
  const auto port_number = [](std::uint16_t number) { return number == 0 ? "-1" : std::to_string(number); };
  const auto size = std::to_string(port.backend().bytes_on_disk());
  std::vector<std::pair<std::string, std::string>> all = {
      {"clientPort", port_number(settings.client_port)},
      {"secureClientPort", port_number(settings.secure_client_port)},
      {"dataDir", settings.data_directory},
      {"dataDirSize", size},
      {"dataLogDir", settings.log_directory.empty() ? settings.data_directory : settings.log_directory},
      {"dataLogSize", size},
      {"tickTime", std::to_string(settings.tick.count())},
      {"maxClientCnxns", std::to_string(settings.max_from_host)},
      {"minSessionTimeout", std::to_string(settings.min_timeout.count())},
      {"maxSessionTimeout", std::to_string(settings.max_timeout.count())},
      {"clientPortListenBacklog", "-1"},
      {"serverId", std::to_string(settings.server)},
  };
  if (port.backend().servers().empty()) return all;
  all.insert(all.end(), {{"initLimit", std::to_string(settings.init_limit)},
                         {"syncLimit", std::to_string(settings.sync_limit)},
                         {"electionAlg", "3"},
                         {"peerType", port.backend().standing().role == Role::observer ? "1" : "0"}});
  return all;
}

std::vector<std::pair<std::string, std::string>> environment() {
  std::string host(256, '\0');
  ::gethostname(host.data(), host.size() - 1);
  utsname system{};
  ::uname(&system);
  std::error_code ignored;
  return {{"zookeeper.version", std::string(server_version)},
          {"host.name", host.c_str()},
          {"os.name", system.sysname},
          {"os.arch", system.machine},
          {"os.version", system.release},
          {"user.dir", std::filesystem::current_path(ignored).string()}};
}

}  // namespace quorate::api::zookeeper
