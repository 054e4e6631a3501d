#include "dashboard/diagnosis.h"

#include <algorithm>

#include <fmt/format.h>

#include "core/id_text.h"

namespace quorate::dashboard {
namespace {

constexpr Duration slow_flush = 50ms;
constexpr std::uint64_t flushes_to_judge = 10;  // one stall does not make a disk slow
constexpr std::uint64_t pings_to_judge = 3;     // an idle link of a pool has only one, from a busy moment
constexpr std::uint32_t flapping_losses = 3;
constexpr std::uint32_t many_elections = 5;
constexpr Duration most_drift = 1s;
constexpr Duration renew_within = 30 * 24h;
constexpr std::uint64_t most_lag = 5000;
constexpr double nearly_full = 0.8;
constexpr double hot_share = 0.5;
constexpr double hot_rate = 50;
constexpr std::size_t most_of_a_kind = 3;

std::string counted(std::int64_t number, std::string_view thing) {
  return fmt::format("{} {}{}", number, thing, number == 1 ? "" : "s");
}

std::string in_words(Duration time) {
  if (time >= 48h) return counted(time / 24h, "day");
  if (time >= 2h) return counted(time / 1h, "hour");
  if (time >= 2min) return counted(time / 1min, "minute");
  if (time >= 1s) return fmt::format("{:.1f} s", std::chrono::duration<double>(time).count());
  return fmt::format("{} ms", time / 1ms);
}

// "a", "a and b", "a, b, c and 7 more".
std::string listed(const std::vector<std::string>& names) {
  const std::size_t shown = names.size() > 4 ? 3 : names.size();
  std::string out;
  for (std::size_t at = 0; at < shown; ++at)
    out += (at == 0 ? "" : at + 1 == names.size() ? " and " : ", ") + names[at];
  return shown == names.size() ? out : fmt::format("{} and {} more", out, names.size() - shown);
}

std::string are(const std::vector<std::string>& names) {
  return listed(names) + (names.size() == 1 ? " is" : " are");
}

class Doctor {
 public:
  Doctor(Overview& overview, const Survey& survey) : overview_(overview), survey_(survey) {
    for (const NodeView& node : overview.nodes) nodes_[node.id] = &node;
    for (const auto& [node, answer] : survey.answers) {
      for (const PortProblem& port : answer.report.port_problems)
        failed_ports_.emplace(port.keyspace, std::pair(node, &port));
      peer_tls_ = peer_tls_ || answer.report.peer_tls;
    }
    for (const KeyspaceView& each : overview.keyspaces) {
      with_login_ += each.whole.has_login ? 1 : 0;
      with_tls_ += each.whole.has_tls ? 1 : 0;
    }
  }

  void examine() {
    for (KeyspaceView& keyspace : overview_.keyspaces) {
      const std::size_t before = found_.size();
      quorum(keyspace);
      clients(keyspace);
      members(keyspace);
      open_to_anybody(keyspace.whole);
      room(keyspace.whole);
      load(keyspace.whole);
      for (std::size_t at = before; at < found_.size(); ++at)
        keyspace.level = std::max(keyspace.level, found_[at].level);
    }
    absent();
    for (const NodeView& node : overview_.nodes) {
      certificates(node);
      if (const auto answer = survey_.answers.find(node.id); answer != survey_.answers.end())
        disk(node, answer->second.report);
    }
    links();
    clocks();
    conclude();
  }

 private:
  void find(Level level, const char* kind, std::string says, std::string next) {
    found_.push_back({level, kind, std::move(says), std::move(next)});
  }
  [[nodiscard]] std::string name(NodeId id) const {
    const auto node = nodes_.find(id);
    return node == nodes_.end() ? to_hex(id) : node->second->name;
  }
  [[nodiscard]] static std::string title(const Replica& keyspace) {
    return keyspace.keyspace == directory_name ? "The pool's directory" : "Keyspace " + keyspace.keyspace;
  }

  void quorum(const KeyspaceView& view) {
    const Replica& keyspace = view.whole;
    std::vector<std::string> down, recovering;
    std::int64_t voters = 0;
    for (const MemberView& member : view.members) {
      if (!member.votes) continue;
      ++voters;
      if (member.reach == Reach::down) down.push_back(name(member.node));
      if (member.rejoining) recovering.push_back(name(member.node));
    }
    const std::string why = !down.empty()         ? are(down) + " down"
                            : !recovering.empty() ? are(recovering) + " recovering"
                                                  : "it has " + counted(voters, "voter");
    if (view.spare < 0) {
      return find(Level::critical, "no_quorum",
                  fmt::format("{} has no quorum: {}, and it needs {} of its {}.", title(keyspace), why,
                              std::max(keyspace.quorum, 1U), counted(voters, "voter")),
                  down.empty()
                      ? "Wait until they have recovered."
                      : fmt::format("Start {}. If they run, then {} is cut off: ask one of them. If they are "
                                    "lost for good, see docs/guide/recovery.md.",
                                    listed(down), name(overview_.self)));
    }
    if (keyspace.has_leaders && keyspace.leader.none()) {
      find(Level::critical, "no_leader", title(keyspace) + " has no leader, though enough voters are up.",
           "An election takes a moment. If this lasts, look at the links between the voters, and at their "
           "logs.");
    }
    if (view.spare != 0) return;
    const bool by_design = down.empty() && recovering.empty();
    find(by_design && voters == 1 ? Level::note : Level::warning, "one_failure",
         fmt::format("{} is one failure away from no quorum: {}.", title(keyspace), why),
         by_design      ? fmt::format("Give it {} voters.", keyspace.byzantine ? "four" : "more")
         : down.empty() ? "Stop no other node until the recovery is over."
                        : fmt::format("Start {} again, and stop no other node until then.", listed(down)));
  }

  // A node of a release before 0.4 answers no trial, also not one that is relayed to it.
  [[nodiscard]] bool all_answer_trials(const KeyspaceView& view) const {
    return std::ranges::all_of(view.members, [this](const MemberView& member) {
      const auto answer = survey_.answers.find(member.node);
      return answer != survey_.answers.end() && answer->second.report.tries_ports;
    });
  }

  // Whether clients are served. Where a quorum or a leader is missing, or an alarm is raised, that says it
  // all.
  void clients(const KeyspaceView& view) {
    const Replica& keyspace = view.whole;
    if (view.spare < 0 || (keyspace.has_leaders && keyspace.leader.none()) || !keyspace.alarms.empty())
      return;
    std::map<NodeId, std::string> causes;
    const auto [first, last] = failed_ports_.equal_range(keyspace.keyspace);
    for (auto each = first; each != last; ++each) {
      const auto [node, port] = each->second;
      if (!port->relayed || all_answer_trials(view))
        causes[node] = port->url.empty() ? port->problem : fmt::format("at {}, {}", port->url, port->problem);
    }
    bool any_serves = false;
    for (const MemberView& member : view.members) {
      if (!member.trouble.empty()) causes[member.node] = member.trouble;
      any_serves = any_serves || (member.reach != Reach::down && !causes.contains(member.node));
      if (member.rejoining) causes.erase(member.node);  // which is a finding of its own
    }
    for (const auto& [node, cause] : causes) {
      find(any_serves ? Level::warning : Level::critical, "serves_nobody",
           fmt::format("{} serves no client of keyspace {}: {}.", name(node), keyspace.keyspace, cause),
           fmt::format(
               "Read the log of {}. It tells why a port could not be opened, and what a keyspace lacks.",
               name(node)));
    }
  }

  // In a cluster that protects nothing, Overview::open_ports only lists such a port.
  void open_to_anybody(const Replica& keyspace) {
    const auto open = std::ranges::find_if(overview_.open_ports, [&](const OpenPorts& each) {
      return each.use == PortUse::clients && each.keyspace == keyspace.keyspace;
    });
    const bool others_have_logins = with_login_ > (keyspace.has_login ? 1U : 0U);
    const bool others_have_tls = !keyspace.has_tls && (with_tls_ != 0 || peer_tls_);
    if (open == overview_.open_ports.end() || (!others_have_logins && !others_have_tls)) return;
    find(Level::warning, "open_port",
         fmt::format("{} is open to anybody at {}, though the cluster otherwise has {}.", title(keyspace),
                     listed(open->urls), others_have_logins ? "logins" : "TLS"),
         "Give it a login, or demand certificates of its clients: docs/guide/operate.md.");
  }

  void members(const KeyspaceView& view) {
    const Replica& keyspace = view.whole;
    for (const MemberView& member : view.members) {
      if (member.rejoining) {
        find(Level::warning, "recovering",
             fmt::format("{} recovers keyspace {} from the other members.", name(member.node),
                         keyspace.keyspace),
             keyspace.has_leaders
                 ? "Its log was damaged. Wait for it, then check its disk: docs/guide/when-a-disk-fails.md."
                 : "It was away, is new, or has lost its state. Wait for it; its log tells which.");
      } else if (member.stalled) {
        find(Level::warning, "stalled",
             fmt::format("{} does not advance in keyspace {}: it has applied nothing for ten seconds, and is "
                         "{} behind.",
                         name(member.node), keyspace.keyspace, member.lag.value_or(0)),
             "It may be receiving a snapshot. If this lasts, read its log, and look at its disk and its "
             "links.");
      } else if (member.lag.value_or(0) > most_lag) {
        find(Level::warning, "lag",
             fmt::format("{} is {} entries behind in keyspace {}.", name(member.node), *member.lag,
                         keyspace.keyspace),
             "If that number does not fall, look at its disk, its CPU and its link to the leader.");
      }
    }
    if (keyspace.elections >= many_elections) {
      find(Level::warning, "elections",
           fmt::format("{} has had {} elections in {}.", title(keyspace), keyspace.elections,
                       in_words(lately)),
           "If no node was stopped, look for a slow disk, a bad link or a starved CPU, or raise "
           "election_timeout.");
    }
    distance(view);
  }

  // An election needs two round trips within its time-out.
  void distance(const KeyspaceView& view) {
    const Replica& keyspace = view.whole;
    std::tuple<Duration, NodeId, NodeId> longest;
    for (const MemberView& from : view.members) {
      const auto answer = survey_.answers.find(from.node);
      if (answer == survey_.answers.end()) continue;
      for (const Link& link : answer->second.report.links) {
        if (link.up && link.pings >= pings_to_judge && link.round_trip > std::get<0>(longest) &&
            std::ranges::count(view.members, link.to, &MemberView::node) != 0)
          longest = {link.round_trip, from.node, link.to};
      }
    }
    const auto [trip, from, to] = longest;
    if (keyspace.election_timeout <= Duration() || trip <= keyspace.election_timeout / 3) return;
    find(Level::warning, "far_peer",
         fmt::format("{} is far from {}: a round trip takes {}, and keyspace {} elects after {}.", name(to),
                     name(from), in_words(trip), keyspace.keyspace, in_words(keyspace.election_timeout)),
         fmt::format("Set election_timeout = \"{}ms\" or more, or move the members closer together.",
                     10 * std::min<Duration>(trip, 1min) / 1ms));
  }

  void room(const Replica& keyspace) {
    const char* make_room = "Delete what is not needed, or raise the quota: docs/guide/space.md.";
    for (const std::string& alarm : keyspace.alarms) {
      find(Level::critical, "alarm",
           fmt::format("{} refuses writes: the alarm {} is raised.", title(keyspace), alarm),
           alarm == "NOSPACE" ? "Make room as docs/guide/space.md tells, then run `quorate alarm disarm`."
           : alarm == "REORGANISED"
               ? "A chain with more work lacks its final blocks: see docs/guide/chains.md."
               : "`quorate alarm list` names the member. Replace it: docs/guide/when-a-disk-fails.md.");
    }
    if (keyspace.quota == 0) return;
    const double used = static_cast<double>(keyspace.bytes) / static_cast<double>(keyspace.quota);
    if (used < nearly_full) return;
    find(used >= 1 ? Level::critical : Level::warning, "quota",
         fmt::format("{} has used {:.0f} % of its quota.", title(keyspace), 100 * used), make_room);
  }

  void load(const Replica& keyspace) {
    if (keyspace.hot_keys.empty()) return;
    const Hot& hot = keyspace.hot_keys.front();
    if (hot.writes < hot_rate || hot.writes < hot_share * keyspace.writes) return;
    find(Level::note, "hot_key",
         fmt::format("{} of keyspace {} is written {:.0f} times a second, more than all others together.",
                     hot.key.empty() ? "One key" : "The key \"" + hot.key.str() + "\"", keyspace.keyspace,
                     hot.writes),
         "If that is not meant, look for a client that writes in a loop.");
  }

  void absent() {
    std::map<Reach, std::vector<std::string>> names;
    for (const NodeView& node : overview_.nodes) names[node.reach].push_back(node.name);
    const std::string self = name(overview_.self);
    if (const auto& down = names[Reach::down]; !down.empty()) {
      find(Level::warning, "node_down",
           fmt::format("{} down, or cut off from every node that answers.", are(down)),
           "See whether the process runs, and read the end of its log.");
    }
    if (const auto& silent = names[Reach::silent]; !silent.empty()) {
      find(Level::warning, "node_silent",
           fmt::format("{} linked to {}, but no report came.", are(silent), self),
           "A node that is paused or overloaded sends none. Neither does a release before 0.3.");
    }
  }

  void disk(const NodeView& node, const Report& report) {
    if (report.low_on_space) {
      find(Level::critical, "disk_full",
           fmt::format("The disk of {} is nearly full, so it refuses new data.", node.name),
           "Make room on it: docs/guide/space.md.");
    }
    if (report.flushing.count >= flushes_to_judge && report.flushing.mean() > slow_flush) {
      find(Level::warning, "slow_disk",
           fmt::format("The disk of {} is slow: a flush of its log takes {}.", node.name,
                       in_words(report.flushing.mean())),
           "Give the log a disk of its own with node.log, or a faster one.");
    }
  }

  // A certificate that lives for a day is not about to expire all day long.
  void certificates(const NodeView& node) {
    for (const Certificate& each : node.certificates) {
      const Duration left = each.until - overview_.at;
      if (left > std::min(renew_within, (each.until - each.from) / 4)) continue;
      const bool over = left <= Duration();
      find(over ? Level::critical : Level::warning, "certificate",
           fmt::format("The certificate that {} shows to {} {}.", node.name,
                       each.keyspace.empty() ? "other nodes" : "the clients of keyspace " + each.keyspace,
                       over ? "has expired" : "expires in " + in_words(left)),
           "Replace its files. The node reads them again without a restart.");
    }
  }

  void links() {
    std::set<std::pair<NodeId, NodeId>> broken;
    std::map<NodeId, std::pair<std::uint32_t, NodeId>> losses;
    for (const auto& [from, answer] : survey_.answers) {
      for (const Link& link : answer.report.links) {
        if (!nodes_.contains(from) || !nodes_.contains(link.to)) continue;
        if (!link.up && nodes_.at(link.to)->reach != Reach::down) broken.emplace(std::minmax(from, link.to));
        losses[link.to] = std::max(losses[link.to], std::pair(link.losses, from));
      }
    }
    for (const auto& [one, other] : broken) {
      find(Level::warning, "link_down",
           fmt::format("{} and {} are both up, but have no link.", name(one), name(other)),
           "Look at the network and the certificates between them. Their logs say why it fails.");
    }
    std::set<std::pair<NodeId, NodeId>> told;
    for (const auto& [to, worst] : losses) {
      if (worst.first < flapping_losses || !told.emplace(std::minmax(to, worst.second)).second) continue;
      find(Level::warning, "flapping",
           fmt::format("The link between {} and {} flaps: it was lost {} times in {}.", name(worst.second),
                       name(to), worst.first, in_words(lately)),
           "See whether one of them restarts, and else look at the network between them.");
    }
  }

  // Against the median, since the asker's own clock may be the wrong one.
  void clocks() {
    std::vector<Duration> all;
    for (const NodeView& node : overview_.nodes) {
      if (node.reach == Reach::answers) all.push_back(node.clock_ahead);
    }
    if (all.empty()) return;
    std::ranges::sort(all);
    const Duration median = all[all.size() / 2];
    for (const NodeView& node : overview_.nodes) {
      const Duration off = node.clock_ahead - median;
      if (node.reach != Reach::answers || std::chrono::abs(off) <= most_drift) continue;
      find(
          Level::warning, "clock_drift",
          fmt::format("The clock of {} is {} {} the others.", node.name, in_words(std::chrono::abs(off)),
                      off > Duration() ? "ahead of" : "behind"),
          "Check its time service. Consensus does not need the time of day, but certificates and tokens do.");
    }
  }

  void conclude() {
    std::ranges::stable_sort(found_, std::greater(), &Finding::level);
    std::map<std::string, std::pair<std::size_t, std::size_t>>
        kinds;  // how many are kept, and where the last is
    for (Finding& finding : found_) {
      auto& [kept, last] = kinds[finding.kind];
      if (kept == most_of_a_kind) {
        ++overview_.findings[last].more;
        continue;
      }
      ++kept;
      last = overview_.findings.size();
      overview_.findings.push_back(std::move(finding));
    }
    const auto& findings = overview_.findings;
    overview_.verdict =
        !findings.empty() && findings.front().level > Level::note ? findings.front() : healthy();
  }

  [[nodiscard]] Finding healthy() const {
    const auto& keyspaces = overview_.keyspaces;
    const std::size_t nodes = overview_.nodes.size();
    const std::int64_t spare =
        keyspaces.empty() ? 0 : std::ranges::min_element(keyspaces, {}, &KeyspaceView::spare)->spare;
    const std::string answer = nodes == 1   ? "The node answers"
                               : nodes == 2 ? "Both nodes answer"
                                            : fmt::format("All {} nodes answer", nodes);
    const std::string serve = keyspaces.size() == 1 ? "the keyspace has its quorum"
                              : keyspaces.size() == 2
                                  ? "both keyspaces have their quorum"
                                  : fmt::format("all {} keyspaces have their quorum", keyspaces.size());
    return {Level::fine, "healthy",
            spare <= 0 ? fmt::format("{}, and {}.", answer, serve)
                       : fmt::format("{}, {}, and any {} may fail.", answer, serve,
                                     spare == 1 ? "one node" : counted(spare, "node")),
            "Nothing needs to be done."};
  }

  Overview& overview_;
  const Survey& survey_;
  std::map<NodeId, const NodeView*> nodes_;
  std::multimap<std::string, std::pair<NodeId, const PortProblem*>> failed_ports_;  // by keyspace
  std::size_t with_login_ = 0;                                                      // keyspaces
  std::size_t with_tls_ = 0;
  bool peer_tls_ = false;
  std::vector<Finding> found_;
};

}  // namespace

void diagnose(Overview& overview, const Survey& survey) { Doctor(overview, survey).examine(); }

}  // namespace quorate::dashboard
