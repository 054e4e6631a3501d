#include "zookeeper/api/words.h"

#include <algorithm>
#include <cmath>
#include <ctime>
#include <iterator>
#include <map>
#include <vector>

#include <fmt/chrono.h>
#include <fmt/format.h>

#include "zookeeper/api/conversation.h"
#include "zookeeper/api/numbers.h"
#include "zookeeper/api/port.h"

namespace quorate::api::zookeeper {

namespace {

using Answer = std::string (*)(Port&, std::string_view asker);

// " /127.0.0.1:34720[1](queued=0,recved=6,sent=6)", and in full what stands behind `sent`.
void write_client(std::string& out, const Conversation& client, bool full) {
  const auto& facts = client.facts();
  const auto to = std::back_inserter(out);
  fmt::format_to(to, " /{}[{:d}](queued={},recved={},sent={}", client.remote(), client.heard(),
                 client.unanswered(), facts.traffic.received, facts.traffic.sent);
  if (full && client.session() != 0) {
    const auto& latency = facts.traffic.latency;
    fmt::format_to(
        to,
        ",sid=0x{:x},lop={},est={},to={},lcxid=0x{:x},lzxid=0x{:x},lresp={},llat={:.0f},minlat={:.0f},"
        "avglat={:.0f},maxlat={:.0f}",
        static_cast<std::uint64_t>(client.session()), facts.last_operation, facts.established, facts.timeout,
        static_cast<std::uint32_t>(facts.last_xid), static_cast<std::uint64_t>(facts.last_zxid),
        facts.last_response, facts.last_latency, latency.least, latency.average(), latency.most);
  }
  out += ")\n";
}

std::string client_lines(Port& port, std::string_view asker, bool full) {
  std::string out;
  for (const auto* client : port.conversations()) write_client(out, *client, full);
  return out + fmt::format(" /{}[0](queued=0,recved=1,sent=0)\n\n", asker);
}

std::string server(Port& port) {
  const auto& [received, sent, latency] = port.counts.traffic;
  const auto state = port.model().statistics();
  const Role role = port.backend().standing().role;
  std::string out = fmt::format(
      "Latency min/avg/max: {:.0f}/{}/{:.0f}\nReceived: {}\nSent: {}\nConnections: {}\nOutstanding: {}\n"
      "Zxid: 0x{:x}\nMode: {}\nNode count: {}\n",
      std::floor(latency.least), shown(latency.average()), std::floor(latency.most), received, sent,
      port.conversations().size() + 1, port.unanswered(), static_cast<std::uint64_t>(state.zxid),
      to_string(role), state.nodes);
  if (role != Role::leader) return out;
  const auto [last, least, most] = proposal_sizes(port);
  return out + fmt::format("Proposal sizes last/min/max: {}/{}/{}\n", last, least, most);
}

std::string version_line(Port& port) {
  return fmt::format("Zookeeper version: {}\n{}", server_version,
                     port.backend().read_only() ? "READ-ONLY mode; serving only read-only clients\n" : "");
}

std::string word_srvr(Port& port) { return version_line(port) + server(port); }

std::string word_stat(Port& port, std::string_view asker) {
  return version_line(port) + "Clients:\n" + client_lines(port, asker, false) + server(port);
}

std::string word_cons(Port& port, std::string_view asker) { return client_lines(port, asker, true); }

std::string word_mntr(Port& port) {
  std::string out;
  for (const auto& [name, value] : numbers(port, 1))
    fmt::format_to(std::back_inserter(out), "zk_{}\t{}\n", name, shown(value));
  return out;
}

std::string lines(const std::vector<Named>& pairs) {
  std::string out;
  for (const auto& [name, value] : pairs) out += name + "=" + shown(value) + "\n";
  return out;
}

std::string word_conf(Port& port) {
  const std::string members = port.backend().servers();
  return lines(configuration(port)) + (members.empty() ? "" : "membership: \n" + members + "\n");
}

std::string word_envi(Port&) { return "Environment:\n" + lines(environment()); }

// Lines by the second in which what they name expires.
class Expiring {
 public:
  void add(std::int64_t left, const std::string& line) { sets_[(now_ + left) / 1000].push_back(line); }
  [[nodiscard]] std::string text(std::string_view title) const {
    std::string out;
    std::size_t all = 0;
    for (const auto& [second, set] : sets_) {
      out += fmt::format("{} expire at {:%a %b %d %H:%M:%S UTC %Y}:\n", set.size(), fmt::gmtime(second));
      for (const auto& line : set) out += "\t" + line + "\n";
      all += set.size();
    }
    return fmt::format("{} Sets ({})/({}):\n{}", title, sets_.size(), all, out);
  }

 private:
  std::int64_t now_ = wall_clock();
  std::map<std::time_t, std::vector<std::string>> sets_;
};

std::string hexadecimal(std::int64_t session) {
  return fmt::format("0x{:x}", static_cast<std::uint64_t>(session));
}

// Only ZooKeeper's leader knows when sessions expire.
std::string session_lines(Role role, const std::vector<znode::SessionInfo>& sessions) {
  if (role == Role::leader || role == Role::standalone) {
    Expiring all;
    for (const auto& each : sessions) all.add(each.left, hexadecimal(each.session));
    return all.text("Session");
  }
  std::string out = fmt::format("Global Sessions({}):\n", sessions.size());
  for (const auto& each : sessions) out += fmt::format("{}\t{}ms\n", hexadecimal(each.session), each.timeout);
  return out;
}

std::string word_dump(Port& port, std::string_view asker) {
  const auto sessions = port.model().sessions();
  std::map<std::int64_t, std::int64_t> left;
  std::string ephemerals;
  std::size_t owners = 0;
  for (const auto& session : sessions) {
    left[session.session] = session.left;
    const auto paths = port.model().ephemerals(session.session);
    if (paths.empty()) continue;
    ++owners;
    ephemerals += hexadecimal(session.session) + ":\n";
    for (const auto& path : paths) ephemerals += "\t" + path + "\n";
  }
  Expiring connections;
  connections.add(0, fmt::format("ip: /{} sessionId: 0x0", asker));
  for (const auto* client : port.conversations())
    connections.add(left[client->session()],
                    fmt::format("ip: /{} sessionId: {}", client->remote(), hexadecimal(client->session())));
  return fmt::format(
      "SessionTracker dump:\n{}ephemeral nodes dump:\nSessions with Ephemerals ({}):\n{}Connections "
      "dump:\n{}",
      session_lines(port.backend().standing().role, sessions), owners, ephemerals,
      connections.text("Connections"));
}

std::string word_wchs(Port& port) {
  const auto state = port.model().statistics();
  return fmt::format("{} connections watching {} paths\nTotal watches:{}\n", state.watching_connections,
                     state.watched_paths, state.watches);
}

std::string word_wchc(Port& port) {
  std::string out;
  for (const auto& watches : port.model().watches()) {
    if (watches.paths.empty()) continue;
    out += fmt::format("0x{:x}\n", static_cast<std::uint64_t>(watches.session));
    for (const auto& path : watches.paths) out += "\t" + path + "\n";
  }
  return out + "\n";
}

std::string word_wchp(Port& port) {
  std::map<std::string, std::vector<std::int64_t>> by_path;
  for (const auto& watches : port.model().watches()) {
    for (const auto& path : watches.paths) by_path[path].push_back(watches.session);
  }
  std::string out;
  for (const auto& [path, sessions] : by_path) {
    out += path + "\n";
    for (const auto session : sessions) out += fmt::format("\t0x{:x}\n", static_cast<std::uint64_t>(session));
  }
  return out + "\n";
}

std::string word_dirs(Port& port) {
  const NodeFacts facts = port.backend().facts();
  return fmt::format("datadir_size: {}\nlogdir_size: {}\n", facts.data_bytes, facts.log_bytes);
}

std::string word_crst(Port& port) {
  for (auto* client : port.conversations()) client->reset_counts();
  return "Connection stats reset.\n";
}

std::string word_srst(Port& port) {
  port.counts.reset();
  return "Server stats reset.\n";
}

std::string word_isro(Port& port) {
  if (port.backend().read_only()) return "ro";
  return port.serving() ? "rw" : "null";
}

std::string word_ruok(Port&) { return "imok"; }
std::string word_hash(Port&) { return "This server keeps no log of digests.\n"; }
std::string word_gtmk(Port&) { return std::to_string(usual_trace_mask); }
std::string word_stmk(Port&) { return "This server traces nothing.\n"; }

template <std::string (*answer)(Port&)>
std::string to_anybody(Port& port, std::string_view) {
  return answer(port);
}

struct Word {
  std::string_view name;
  Answer answer;
  bool any_time = false;  // also while no leader is known
};
constexpr Word all_words[] = {
    {"ruok", &to_anybody<&word_ruok>, true},
    {"srvr", &to_anybody<&word_srvr>},
    {"stat", &word_stat},
    {"mntr", &to_anybody<&word_mntr>},
    {"cons", &word_cons},
    {"conf", &to_anybody<&word_conf>},
    {"dump", &word_dump},
    {"envi", &to_anybody<&word_envi>, true},
    {"wchs", &to_anybody<&word_wchs>},
    {"wchc", &to_anybody<&word_wchc>},
    {"wchp", &to_anybody<&word_wchp>},
    {"dirs", &to_anybody<&word_dirs>},
    {"isro", &to_anybody<&word_isro>, true},
    {"crst", &to_anybody<&word_crst>},
    {"srst", &to_anybody<&word_srst>},
    {"hash", &to_anybody<&word_hash>, true},
    {"gtmk", &to_anybody<&word_gtmk>, true},
    {"stmk", &to_anybody<&word_stmk>, true},
};

}  // namespace

bool is_word(std::string_view four_bytes) {
  return std::ranges::find(all_words, four_bytes, &Word::name) != std::end(all_words);
}

std::string answer_word(Port& port, std::string_view word, std::string_view asker) {
  const auto& allowed = port.settings().words;
  if (!allowed.contains("*") && !allowed.contains(std::string(word)))
    return fmt::format("{} is not executed because it is not in the whitelist.\n", word);
  const auto* known = std::ranges::find(all_words, word, &Word::name);
  if (!known->any_time && !port.serving()) return std::string(not_serving) + "\n";
  return known->answer(port, asker);
}

}  // namespace quorate::api::zookeeper
