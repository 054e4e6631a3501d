#include "zookeeper/service/zoo_agreement.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "config/reachable.h"
#include "core/codec.h"

namespace quorate::server {

BOOST_DESCRIBE_STRUCT(ZooReport, (),
                      (state, number, file, reconfig, ticket, cluster, id, has_leader, members,
                       asker_was_removed))

namespace {

ZooReport report_of(const ZooReports& reports, std::uint64_t number) {
  const auto found = reports.find(number);
  return found == reports.end() ? ZooReport{.number = number} : found->second;
}

// The lists of the servers that told theirs, by number. Each is parsed once.
using ZooLists = std::map<std::uint64_t, ZooServers>;
ZooLists lists_in(const ZooReports& reports) {
  ZooLists lists;
  for (const auto& [number, report] : reports) {
    if (report.waits() || report.has_id()) lists[number] = report.list();
  }
  return lists;
}

// Why a server does not count as one that agrees on `list`; empty if it does.
std::string dissent(const ZooReport& report, const ZooLists& files, const ZooServers& list) {
  const std::string name = "server." + std::to_string(report.number);
  if (report.state == ZooState::old_release) return name + " runs release 0.2, and needs an upgrade";
  const auto file = files.find(report.number);
  if (file == files.end())
    return name + " does not answer" + (report.why_silent.empty() ? "" : " (" + report.why_silent + ")");
  if (!same_roles(file->second, list)) return name + " lists " + numbers_of(file->second);
  return {};
}

void add_reason(std::string& reasons, const std::string& reason) {
  if (!reason.empty()) reasons += (reasons.empty() ? "" : "; ") + reason;
}

// Any listed server may hold the data, so each must say that it has none.
std::string against_beginning(const ZooReport& own, const ZooReports& others) {
  std::string reasons;
  const ZooServers list = own.list();
  ZooLists files = lists_in(others);
  files[own.number] = list;
  for (const auto& [number, line] : list) {
    const ZooReport report = number == own.number ? own : report_of(others, number);
    if (report.state == ZooState::outdated) {
      add_reason(reasons, fmt::format("server.{} has data of an earlier membership (see --force-new-cluster)",
                                      number));
    } else if (report.state != ZooState::untouched) {
      add_reason(reasons, dissent(report, files, list));
    }
  }
  return reasons;
}

// No first member has voted yet. So the id is free, even if this server had it before it lost its disk.
ZooEntry begin_beside(const ZooReport& founder, const ZooReport& own, const ZooReports& others) {
  const ZooServers list = own.list();
  ZooServers first = as_servers(founder.members, list);
  const auto is_listed = [&](const auto& each) { return list.contains(each.first); };
  const auto is_foreign = [&](const auto& each) {
    return each.second.has_id() && each.second.cluster != founder.cluster;
  };
  if (!first.contains(own.number) || !std::ranges::all_of(first, is_listed) ||
      std::ranges::any_of(others, is_foreign))
    return {.awaited =
                fmt::format("server.{} has begun an ensemble of {}", founder.number, numbers_of(first))};
  return {.place = ZooPlace{founder.cluster, id_of_server(own.number), std::move(first)}};
}

std::string until_added(const ZooReport& member, const ZooReport& own) {
  if (!member.has_leader) {
    return fmt::format(
        "server.{} has data and no leader. Only a leader can add this server, and a leader needs a majority "
        "of the members with their data. If that is lost, see --force-new-cluster",
        member.number);
  }
  if (as_servers(member.members, {}).contains(own.number))
    return "the ensemble is running: waiting until its leader has made this server a member";
  if (member.reconfig)
    return fmt::format("the ensemble is running: waiting until a `reconfig` has added server.{}", own.number);
  return fmt::format("the ensemble is running: waiting until the files of its servers list server.{}",
                     own.number);
}

bool is_voter(const std::vector<Member>& members, std::uint64_t number) {
  return std::ranges::count(voters_of(members), number) != 0;
}

// One wrong file, such as one that lost its server.N lines, must not outvote a healthy majority. A server
// that runs has itself in its file, or it would not have started.
std::string against_dropping(const ZooServers& list, const std::vector<Member>& members, ClusterId cluster,
                             const ZooReports& reports) {
  const auto voters = voters_of(members);
  ZooServers running;
  for (const std::uint64_t number : voters) {
    if (list.contains(number)) continue;
    const ZooReport report = report_of(reports, number);
    if (report.linked || report.state == ZooState::old_release ||
        (report.has_id() && report.cluster == cluster))
      running[number] = {};
  }
  const std::size_t bearable = voters.size() / 2;
  if (running.size() <= bearable) return {};
  return fmt::format(
      "the list drops the servers {}, which run and are a majority of the voters. If that is meant, stop {} "
      "of them. If not, mend this file before another server stops",
      numbers_of(running), running.size() - bearable);
}

// Voters that stay must agree. Other servers may be missing, while a majority of the new voters agrees.
std::string against_list(const ZooServers& list, const std::vector<Member>& members, ClusterId cluster,
                         const ZooReports& reports, const ZooLists& files) {
  std::string reasons;
  std::string missing;
  std::vector<std::uint64_t> agreeing;
  for (const auto& [number, line] : list) {
    const ZooReport report = report_of(reports, number);
    const std::string why = report.has_other_data_than(cluster)
                                ? fmt::format("server.{} has the data of another ensemble", number)
                                : dissent(report, files, list);
    if (why.empty()) agreeing.push_back(number);
    add_reason(is_voter(members, number) ? reasons : missing, why);
  }
  if (!is_majority(agreeing, list)) add_reason(reasons, missing);
  if (std::ranges::none_of(list, [&](const auto& each) { return is_voter(members, each.first); }))
    add_reason(reasons, "the list keeps no server that has a vote now");
  return reasons.empty() ? against_dropping(list, members, cluster, reports) : reasons;
}

// A server may call itself 0.0.0.0 or localhost, so the files of the others count first. While those differ
// in the address, the present line stays.
ZooServer agreed_line(std::uint64_t number, const ZooLists& files, const ZooServers& listed) {
  const auto own = files.find(number);
  std::vector<ZooServer> lines;
  for (const auto& [holder, file] : files) {
    if (holder != number) lines.push_back(file.at(number));
  }
  if (lines.empty()) lines.push_back(files.at(number).at(number));
  ZooServer line = lines.front();
  if (!line.client && own != files.end()) line.client = own->second.at(number).client;
  const auto elsewhere = [&](const ZooServer& other) { return other.peer != line.peer; };
  if (listed.contains(number) && (is_wildcard(line.peer.host) || std::ranges::any_of(lines, elsewhere))) {
    const bool observer = line.observer;
    line = listed.at(number);
    line.observer = observer;
  }
  return line;
}

ZooServers agreed_lines(ZooServers list, const ZooServers& listed, ZooLists files) {
  std::erase_if(
      files, [&](const auto& each) { return !list.contains(each.first) || !same_roles(each.second, list); });
  for (auto& [number, line] : list) line = agreed_line(number, files, listed);
  return list;
}

// A server with outdated data goes back only to the ensemble that has the newer copy.
std::optional<std::uint64_t> find_foreign(const ZooReport& own, const ZooReports& others) {
  if (own.state != ZooState::outdated) return std::nullopt;
  std::optional<std::uint64_t> foreign;
  for (const auto& [number, report] : others) {
    if (!report.has_id()) continue;
    if (report.cluster == own.cluster) return std::nullopt;
    foreign = number;
  }
  return foreign;
}

}  // namespace

ZooServers ZooReport::list() const {
  if (!file.empty()) return parse_zoo_servers(file).value_or(ZooServers());
  return {{number, ZooServer{.peer = {"0.0.0.0", 2888}, .election_port = 3888, .client = {}}}};
}

std::string encode_report(const ZooReport& report) { return codec::encode(report).str(); }

std::optional<ZooReport> decode_report(std::string_view bytes) {
  auto report = codec::decode<ZooReport>(Bytes::copy(bytes));
  if (!report || (!report->waits() && !report->has_id())) return std::nullopt;
  const ZooServers list = report->list();
  if (!list.contains(report->number) || count_voters(list) == 0) return std::nullopt;
  return *std::move(report);
}

ZooEntry enter_ensemble(const ZooReport& own, const ZooReports& others) {
  if (const auto foreign = find_foreign(own, others)) return {.foreign = foreign};
  const ZooReport* member = nullptr;
  const ZooReport* founder = nullptr;
  for (const auto& [number, report] : others) {
    if (!report.has_id() || own.has_other_data_than(report.cluster)) continue;
    for (const Member& each : report.members) {
      if (is_made_for(each, own.number, own.ticket)) return {.place = ZooPlace{report.cluster, each.id, {}}};
    }
    if (report.state == ZooState::untouched) {
      founder = &report;
    } else if (member == nullptr || (report.has_leader && !member->has_leader)) {
      member = &report;
    }
  }
  if (member != nullptr) return {.awaited = until_added(*member, own)};
  for (const auto& [number, report] : others) {
    if (report.state == ZooState::old_release)
      return {.awaited = dissent(report, {}, {}) + ": only an upgraded leader can add this server"};
  }
  if (const std::string reasons = against_beginning(own, others); !reasons.empty())
    return {.awaited =
                "a new ensemble begins when all its servers answer, with one list and no data: " + reasons};
  if (founder != nullptr) return begin_beside(*founder, own, others);
  ZooServers list = own.list();
  if (const std::uint64_t lowest = list.begin()->first; lowest != own.number)
    return {.awaited = fmt::format("waiting until server.{} has begun the new ensemble", lowest)};
  return {.place = ZooPlace{ClusterId(), id_of_server(own.number), std::move(list)}};
}

ZooAgreement agree_on_list(const ZooServers& listed, const std::vector<Member>& members,
                           const ZooReport& self, const ZooReports& reports) {
  const ZooLists files = lists_in(reports);
  std::map<std::string, std::string> judged;  // the reasons against each list, by its numbers
  ZooAgreement found;
  for (const auto& [number, report] : reports) {
    if (!report.has_id() || report.cluster != self.cluster ||
        std::ranges::count(members, report.id, &Member::id) == 0)
      continue;
    if (report.reconfig)
      return {.awaited =
                  fmt::format("server.{} has reconfigEnabled=true, so only `reconfig` counts", number)};
    const ZooServers& list = files.at(number);
    const auto [verdict, is_new] = judged.try_emplace(numbers_of(list));
    if (is_new) verdict->second = against_list(list, members, self.cluster, reports, files);
    const std::string& reasons = verdict->second;
    if (!reasons.empty()) {
      if (number == self.number) found.awaited = reasons;
    } else if (found.list && !same_roles(*found.list, list)) {
      return {.awaited = "some servers list " + numbers_of(*found.list) + ", and others " + numbers_of(list)};
    } else if (!found.list) {
      found.list = agreed_lines(list, listed, files);
    }
  }
  return found;
}

// Of two ensembles whose voters are those of the list, only one can have a leader.
std::optional<std::uint64_t> find_rival(const ZooReport& own, const ZooReports& others) {
  const ZooServers list = own.list();
  std::optional<std::uint64_t> rival;
  std::vector<std::uint64_t> ours;
  for (const auto& [number, line] : list) {
    const ZooReport report = report_of(others, number);
    const bool foreign = report.has_id() && report.cluster != own.cluster;
    if (foreign && report.has_leader && same_roles(report.list(), list)) rival = number;
    if (!foreign && is_voter(own.members, number)) ours.push_back(number);
  }
  return own.has_leader && !own.members.empty() && !is_majority(ours, list) ? rival : std::nullopt;
}

// An only voter may have begun anew after it lost its disk, and may call itself 0.0.0.0. Others yield only
// on better proof, so that a wrong `reconfig` of another ensemble does not stop them.
bool is_claimed_by(const ZooReport& own, const ZooReport& asker) {
  if (!asker.has_id() || !asker.has_leader || asker.cluster == own.cluster) return false;
  const ZooServers theirs = as_servers(asker.members, {});
  const auto claimed = theirs.find(own.number);
  if (claimed == theirs.end()) return false;
  const ZooServer& line = claimed->second;
  const net::Address address = own.list().at(own.number).peer;
  if (line.peer.port != address.port) return false;
  return voters_of(own.members).size() == 1 || (line.peer.host == address.host && !line.observer);
}

bool same_roles(const ZooServers& a, const ZooServers& b) {
  return std::ranges::equal(a, b, [](const auto& x, const auto& y) {
    return x.first == y.first && x.second.observer == y.second.observer;
  });
}

bool file_differs(const ZooReport& own, const ZooServers& listed) {
  const ZooServers list = own.list();
  return !same_roles(list, listed) || std::ranges::any_of(list, [&](const auto& each) {
    return each.first != own.number && each.second.peer != listed.at(each.first).peer;
  });
}

std::string numbers_of(const ZooServers& servers) {
  std::string text;
  for (const auto& [number, server] : servers)
    text += fmt::format("{}{}{}", text.empty() ? "" : ", ", number, server.observer ? " (observer)" : "");
  return text;
}

}  // namespace quorate::server
