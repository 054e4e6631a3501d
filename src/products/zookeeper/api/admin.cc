#include "zookeeper/api/admin.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <string_view>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "zookeeper/api/conversation.h"
#include "zookeeper/api/numbers.h"
#include "zookeeper/api/port.h"
#include "zookeeper/api/words.h"

namespace quorate::api::zookeeper {

namespace {

namespace json = boost::json;

void answer_page(http::Exchange& exchange, int status, std::string_view type, std::string text) {
  const std::string size = std::to_string(text.size());
  const http::Field fields[] = {{"content-type", type}, {"content-length", size}};
  if (exchange.method() == "HEAD" && exchange.version() == http::Version::http2)
    return exchange.respond(status, fields, true);
  exchange.respond(status, fields);
  exchange.write(http::Piece(Bytes::adopt(std::move(text))));
  exchange.finish();
}

// "server_id" of "serverId".
std::string snake(std::string_view name) {
  std::string out;
  for (const char c : name) {
    if (c >= 'A' && c <= 'Z') {
      out += {'_', static_cast<char>(c - 'A' + 'a')};
    } else {
      out += c;
    }
  }
  return out;
}

// As Jackson prints it. Probes look for `"error" : null` with grep.
void print(std::string& out, const json::value& value, std::size_t depth) {
  const char* separator = "";
  if (const auto* object = value.if_object()) {
    out += '{';
    for (const auto& field : *object) {
      fmt::format_to(std::back_inserter(out), "{}\n{:{}}{} : ", std::exchange(separator, ","), "",
                     2 * depth + 2, json::serialize(json::string(field.key())));
      print(out, field.value(), depth + 1);
    }
    out += object->empty() ? " }" : "\n" + std::string(2 * depth, ' ') + "}";
  } else if (const auto* array = value.if_array()) {
    out += '[';
    for (const auto& element : *array) {
      out.append(std::exchange(separator, ",")) += ' ';
      print(out, element, depth);
    }
    out += " ]";
  } else {
    out += value.is_double() ? shown(value.get_double()) : json::serialize(value);
  }
}

json::value as_json(const Value& value) {
  return std::visit([](const auto& one) { return json::value(one); }, value);
}

std::int64_t cut(double milliseconds) { return static_cast<std::int64_t>(milliseconds); }

json::array clients(const Port& port, bool secure) {
  json::array all;
  for (const auto* client : port.conversations()) {
    if (client->secure() != secure) continue;
    const auto& facts = client->facts();
    const auto& latency = facts.traffic.latency;
    json::object one = {{"remote_socket_address", client->remote()},
                        {"interest_ops", client->heard() ? 1 : 0},
                        {"outstanding_requests", client->unanswered()},
                        {"packets_received", facts.traffic.received},
                        {"packets_sent", facts.traffic.sent},
                        {"session_id", client->session()},
                        {"last_operation", facts.last_operation},
                        {"established", facts.established},
                        {"session_timeout", facts.timeout},
                        {"last_cxid", facts.last_xid},
                        {"last_zxid", facts.last_zxid},
                        {"last_response_time", facts.last_response},
                        {"last_latency", cut(facts.last_latency)},
                        {"min_latency", cut(latency.least)},
                        {"avg_latency", cut(latency.average())},
                        {"max_latency", cut(latency.most)}};
    all.push_back(std::move(one));
  }
  return all;
}

void json_conf(Port& port, json::object& out) {
  for (const auto& [name, value] : configuration(port)) out[snake(name)] = as_json(value);
}

void json_cons(Port& port, json::object& out) {
  out["connections"] = clients(port, false);
  out["secure_connections"] = clients(port, true);
}

json::object json_sizes(const Buffers& sizes) {
  return {
      {"last_buffer_size", sizes.last}, {"min_buffer_size", sizes.least}, {"max_buffer_size", sizes.most}};
}

void json_srvr(Port& port, json::object& out) {
  const auto& [received, sent, latency] = port.counts.traffic;
  const auto state = port.model().statistics();
  const NodeFacts facts = port.backend().facts();
  const json::object sizes = json_sizes(answer_sizes(port));
  out["version"] = server_version;
  out["read_only"] = port.backend().read_only();
  out["server_stats"] = {
      {"packets_sent", sent},
      {"packets_received", received},
      {"client_response_stats", sizes},
      {"data_dir_size", facts.data_bytes},
      {"log_dir_size", facts.log_bytes},
      {"server_state", to_string(port.backend().standing().role)},
      {"last_processed_zxid", state.zxid},
      {"outstanding_requests", port.unanswered()},
      {"avg_latency", latency.average()},
      {"max_latency", cut(latency.most)},
      {"min_latency", cut(latency.least)},
      {"num_alive_client_connections", port.conversations().size()},
      {"uptime", std::chrono::duration_cast<milliseconds>(port.uptime()).count()},
      {"auth_failed_count", port.counts.failed_proofs},
      {"non_mtlsremote_conn_count", port.counts.plain_remote},
      {"non_mtlslocal_conn_count", port.counts.plain_local},
  };
  out["client_response"] = sizes;
  if (port.backend().standing().role == Role::leader)
    out["proposal_stats"] = json_sizes(proposal_sizes(port));
  out["node_count"] = state.nodes;
}

void json_stat(Port& port, json::object& out) {
  json_srvr(port, out);
  json_cons(port, out);
}

void json_dump(Port& port, json::object& out) {
  json::object ends;
  json::object ephemerals;
  for (const auto& session : port.model().sessions()) {
    auto& at = ends[std::to_string(wall_clock() + session.left)];
    if (!at.is_array()) at = json::array();
    at.as_array().push_back(session.session);
    json::array paths;
    for (auto& path : port.model().ephemerals(session.session)) paths.push_back(json::value(path));
    if (!paths.empty()) ephemerals[std::to_string(session.session)] = std::move(paths);
  }
  out["expiry_time_to_session_ids"] = std::move(ends);
  out["session_id_to_ephemeral_paths"] = std::move(ephemerals);
}

void json_envi(Port&, json::object& out) {
  for (const auto& [name, value] : environment()) out[name] = as_json(value);
}

void json_mntr(Port& port, json::object& out) {
  for (const auto& [name, value] : numbers(port)) out[name] = as_json(value);
}

void json_wchc(Port& port, json::object& out) {
  json::object all;
  for (const auto& watches : port.model().watches()) {
    if (!watches.paths.empty())
      all[std::to_string(watches.session)] = json::array(watches.paths.begin(), watches.paths.end());
  }
  out["session_id_to_watched_paths"] = std::move(all);
}

void json_wchp(Port& port, json::object& out) {
  json::object all;
  for (const auto& watches : port.model().watches()) {
    for (const auto& path : watches.paths) {
      auto& sessions = all[path];
      if (!sessions.is_array()) sessions = json::array();
      sessions.as_array().push_back(watches.session);
    }
  }
  out["path_to_session_ids"] = std::move(all);
}

void json_wchs(Port& port, json::object& out) {
  const auto state = port.model().statistics();
  out["num_connections"] = state.watching_connections;
  out["num_paths"] = state.watched_paths;
  out["num_total_watches"] = state.watches;
}

void json_dirs(Port& port, json::object& out) {
  const NodeFacts facts = port.backend().facts();
  out["datadir_size"] = facts.data_bytes;
  out["logdir_size"] = facts.log_bytes;
}

void json_leader(Port& port, json::object& out) {
  const auto standing = port.backend().standing();
  const NodeFacts facts = port.backend().facts();
  out["is_leader"] = standing.role == Role::leader || standing.role == Role::standalone;
  out["leader_id"] = standing.leader;
  if (const auto* leader = facts.server(standing.leader)) out["leader_ip"] = leader->host;
}

std::string address_of(const std::string& host, std::uint16_t port) {
  return host.contains(':') ? fmt::format("[{}]:{}", host, port) : fmt::format("{}:{}", host, port);
}

json::array just(json::value one) {
  json::array all;
  all.push_back(std::move(one));
  return all;
}

json::value client_address_of(const ServerFacts& server) {
  return server.client_address.empty() ? json::value() : json::value(server.client_address);
}

void json_voters(Port& port, json::object& out) {
  json::object all;
  const NodeFacts facts = port.backend().facts();
  for (const auto& server : facts.servers) {
    if (server.observer) continue;
    auto& one = all[std::to_string(server.number)].emplace_object();
    one["server_addresses"] = just(json::value(address_of(server.host, server.quorum_port)));
    one["election_addresses"] = just(json::value(address_of(server.host, server.election_port)));
    one["client_address"] = client_address_of(server);
    one["learner_type"] = "participant";
  }
  out["current_config"] = std::move(all);
}

void json_observers(Port& port, json::object& out) {
  json::array all;
  const bool leads = port.backend().standing().role == Role::leader;
  const NodeFacts facts = port.backend().facts();
  for (const auto& server : facts.servers) {
    if (leads && server.observer && server.connected)
      all.push_back({{"remote_socket_address", "/" + address_of(server.host, server.quorum_port)},
                     {"sid", server.number}});
  }
  out["synced_observers"] = all.size();
  out["observers"] = std::move(all);
}

json::object json_addresses(const std::string& host, std::uint16_t port) {
  json::object out;
  out["all_addresses"] = just(json::value(address_of(host, port)));
  out["all_ports"] = just(port);
  out["all_host_strings"] = just(json::value(host));
  out["one"] = address_of(host, port);
  return out;
}

void json_state(Port& port, json::object& out) {
  const NodeFacts facts = port.backend().facts();
  const ServerFacts* own = port.serving() ? facts.server(facts.number) : nullptr;
  if (own != nullptr) {
    const auto zxid = static_cast<std::uint64_t>(port.model().zxid());
    out["myid"] = facts.number;
    out["is_leader"] = port.backend().standing().role == Role::leader;
    out["quorum_address"] = json_addresses(own->host, own->quorum_port);
    out["election_address"] = json_addresses(own->host, own->election_port);
    out["client_address"] = client_address_of(*own);
    out["last_zxid"] = fmt::format("0x{:x}", zxid);
    out["zab_epoch"] = zxid >> 32U;
    out["zab_counter"] = static_cast<std::uint32_t>(zxid);
  }
  out["voting"] = own != nullptr && own->votes;
  out["zabstate"] = own != nullptr ? facts.phase() : "";
}

struct PageCommand {
  std::string_view name;
  std::string_view word;  // the four letters: another name of it
  void (*run)(Port&, json::object&);
  bool any_time = false;
};
constexpr PageCommand page_commands[] = {
    {"configuration", "conf", &json_conf},
    {"connection_stat_reset", "crst",
     [](Port& port, json::object&) {
       for (auto* client : port.conversations()) client->reset_counts();
     }},
    {"connections", "cons", &json_cons},
    {"dirs", "dirs", &json_dirs},
    {"dump", "dump", &json_dump},
    {"environment", "envi", &json_envi, true},
    {"get_trace_mask", "gtmk", [](Port&, json::object& out) { out["tracemask"] = usual_trace_mask; }, true},
    {"is_read_only", "isro",
     [](Port& port, json::object& out) { out["read_only"] = port.backend().read_only(); }},
    {"initial_configuration", "icfg",
     [](Port& port, json::object& out) { out["initial_configuration"] = port.settings().members; }},
    {"leader", "lead", &json_leader},
    {"monitor", "mntr", &json_mntr},
    {"observers", "obsr", &json_observers},
    {"ruok", "ruok", [](Port&, json::object&) {}},
    {"server_stats", "srvr", &json_srvr},
    {"stat_reset", "srst", [](Port& port, json::object&) { port.counts.reset(); }},
    {"stats", "stat", &json_stat},
    {"voting_view", "voting_view", &json_voters},
    {"watch_summary", "wchs", &json_wchs},
    {"watches", "wchc", &json_wchc},
    {"watches_by_path", "wchp", &json_wchp},
    {"zabstate", "zabstate", &json_state, true},
};

http::Stake stake_of(std::string_view path) {
  const auto name = path.substr(path.rfind('/') + 1);
  if (name.ends_with("_reset") || name.ends_with("crst") || name.ends_with("srst"))
    return http::Stake::effect;
  return name == "ruok" ? http::Stake::nothing : http::Stake::answer;
}

std::string command_list(std::string_view url) {
  std::string out;
  for (const auto& command : page_commands)
    fmt::format_to(std::back_inserter(out), "<a href=\"{1}/{0}\">{0}</a>\n<br/>\n", command.name, url);
  return out;
}

// ZooKeeper says 200 to everything. Probes that were set up for release 0.2 count on the status.
std::pair<int, json::value> outcome_of(Port& port, std::string_view name) {
  const auto* command = std::ranges::find_if(
      page_commands, [&](const PageCommand& each) { return each.name == name || each.word == name; });
  json::object out;
  if (command == std::end(page_commands)) {
    out["command"] = name;
    out["error"] = "Unknown command: " + std::string(name);
    return {404, std::move(out)};
  }
  // These pages need no login. Where clients need a password, they tell only what the four-letter words do.
  const auto is_password = [](const std::string& proof) { return proof.starts_with("digest:"); };
  if (std::ranges::any_of(port.settings().required_schemes, is_password) &&
      !port.settings().words.contains(std::string(command->word))) {
    out["command"] = command->name;
    out["error"] = "This keyspace has a password, and zookeeper.words does not list this command";
    return {403, std::move(out)};
  }
  const bool runs = command->any_time || port.serving();
  if (runs) command->run(port, out);
  out["command"] = command->name;
  out["error"] = runs ? json::value() : json::value(not_serving);
  return {runs ? 200 : 503, std::move(out)};
}

}  // namespace

void AdminPages::handle(http::Exchange& exchange) {
  constexpr std::string_view plain = "text/plain; charset=utf-8";
  auto path = exchange.path();
  if (access_.answered(exchange, stake_of(path))) return;
  if (exchange.method() != "GET" && exchange.method() != "HEAD")
    return answer_page(exchange, 405, plain, "Method Not Allowed\n");
  if (path == "/metrics")
    return answer_page(exchange, 200, "text/plain; version=0.0.4; charset=utf-8", metrics_page(port_));
  if (serves_ == Serves::all && port_.backend().serve_log(exchange)) return;
  const std::string& url = port_.settings().tuning.command_url;
  const bool below = path.starts_with(url) && (path.size() == url.size() || path[url.size()] == '/');
  if (!below || serves_ == Serves::metrics) return answer_page(exchange, 404, plain, "Not Found\n");
  if (!exchange.secure()) ++port_.counts.plain_commands;
  path.remove_prefix(std::min(url.size() + 1, path.size()));
  if (path.empty()) return answer_page(exchange, 200, "text/html; charset=utf-8", command_list(url));
  std::string text;
  const auto [status, outcome] = outcome_of(port_, path);
  print(text, outcome, 0);
  answer_page(exchange, status, "application/json", std::move(text) + "\n");
}

}  // namespace quorate::api::zookeeper
