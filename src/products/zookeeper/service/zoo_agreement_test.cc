#include "zookeeper/service/zoo_agreement.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "core/rng.h"

namespace quorate::server {
namespace {

using testing::HasSubstr;

// "1 2 3o" makes three lines, the last of an observer.
std::string file_of(const std::string& numbers, const std::string& host = "h") {
  std::string lines;
  for (std::size_t at = 0; at < numbers.size(); ++at) {
    if (numbers[at] == ' ' || numbers[at] == 'o') continue;
    lines += fmt::format("server.{0}={1}{0}:1:2{2}\n", numbers[at], host,
                         numbers[at + 1] == 'o' ? ":observer" : "");
  }
  return lines;
}
ZooServers list_of(const std::string& numbers) { return parse_zoo_servers(file_of(numbers)).value(); }

std::vector<Member> first_members(const ZooServers& servers) {
  std::vector<Member> members;
  for (const auto& [number, server] : servers)
    members.push_back({id_of_server(number), server.observer ? Role::learner : Role::voter, {}});
  return members;
}

// Five servers that decide by the real rules. The protocol is reduced to this: a majority of the voters has a
// leader, and a change takes a majority of the new voters too. Answers get lost, and old ones are acted on.
class Operated {
 public:
  explicit Operated(std::uint64_t seed) : rng_(seed) {}

  void edit() {
    do {
      target_.clear();
      for (std::uint64_t n = 1; n <= all; ++n) {
        if (rng_.chance(0.6)) target_ += std::to_string(n) + (rng_.chance(0.2) ? "o" : "");
      }
    } while (count_voters(list_of(target_)) == 0 || !keeps_a_voter());
    host_ = rng_.chance(0.3) ? host_ + "x" : host_;
    for (auto& [n, server] : servers_) {
      if (histories_.empty() || !is_member(server)) server.up = false;
    }
  }

  void stir() {
    const std::uint64_t n = rng_.between(std::uint64_t{1}, all);
    switch (rng_.below(12)) {
      case 0: servers_[n].up = false; break;
      case 1:
      case 2: restart(n, rng_.chance(0.7)); break;
      case 3: return lose_disk(n);
      default: return act(n, 0.2);
    }
  }

  // Every file is edited, and every server runs, but for dropped ones that would hold the change up.
  void settle() {
    for (std::uint64_t n = 1; n <= all; ++n) restart(n, true);
    for (std::uint64_t turn = 0; turn < 40 * all; ++turn) act((turn % all) + 1, 0);
    ASSERT_EQ(histories_.size(), 1U);
    const History& history = histories_.begin()->second;
    auto dropped = voters_of(history.members);
    const std::size_t bearable = dropped.size() / 2;
    std::erase_if(dropped, [&](std::uint64_t n) { return list_of(target_).contains(n); });
    for (std::size_t i = bearable; i < dropped.size(); ++i) servers_[dropped[i]].up = false;
    for (std::uint64_t turn = 0; bearable < dropped.size() && turn < 40 * all; ++turn)
      act((turn % all) + 1, 0);
    const ZooServers wanted = parse_zoo_servers(file_of(target_, host_)).value();
    ASSERT_EQ(numbers_of(as_servers(history.members, {})), numbers_of(wanted));
    if (wanted.size() > 1) {
      ASSERT_EQ(to_string(history.listed), to_string(wanted));
    }
    ASSERT_EQ(running(history.members, histories_.begin()->first).size(), wanted.size());
  }

  int lost_disks = 0;

 private:
  static constexpr std::uint64_t all = 5;
  struct Server {
    bool up = false;
    ZooReport self;  // `members`: as it last heard
    ZooReports heard;
  };
  struct History {
    std::vector<Member> members;
    ZooServers listed;
    std::set<NodeId> removed = {};
    std::set<NodeId> used = {};  // a disk has stored something under this id
  };

  [[nodiscard]] bool is_member(const Server& server) const {
    const auto history = histories_.find(server.self.cluster);
    return server.self.has_id() && history != histories_.end() &&
           std::ranges::count(history->second.members, server.self.id, &Member::id) != 0;
  }

  [[nodiscard]] bool keeps_a_voter() const {
    return histories_.empty() || std::ranges::any_of(voters_of(histories_.begin()->second.members),
                                                     [&](auto n) { return list_of(target_).contains(n); });
  }

  void restart(std::uint64_t n, bool edited) {
    Server& server = servers_[n];
    if (!server.up && (histories_.empty() || !is_member(server))) {
      if (!list_of(target_).contains(n)) return;
      edited = true;
    }
    if (edited && list_of(target_).contains(n))
      server.self.file = list_of(target_).size() == 1 ? "" : file_of(target_, host_);
    if (server.self.state == ZooState::silent) server.self.state = ZooState::empty;
    server.self.number = n;
    server.self.ticket = std::to_string(++drawn_);
    server.up = true;
    server.heard.clear();
  }

  // No rule can save an ensemble without the disks of a majority, or a list without any data.
  void lose_disk(std::uint64_t n) {
    Server& server = servers_[n];
    std::vector<std::uint64_t> intact;
    for (const auto& [other, its] : servers_) {
      if (other != n && its.self.state == ZooState::member && is_member(its)) intact.push_back(other);
    }
    if (histories_.empty() || !server.self.has_id()) return;
    const auto has_data = [&](const ZooServers& list) {
      return std::ranges::any_of(intact, [&](std::uint64_t other) { return list.contains(other); });
    };
    if (!is_majority(intact, as_servers(histories_.begin()->second.members, {})) ||
        !has_data(list_of(target_)) || !has_data(server.self.list()))
      return;
    ++lost_disks;
    server.self = {.state = ZooState::empty, .number = n, .file = server.self.file};
    server.up = true;
    restart(n, false);
  }

  [[nodiscard]] std::vector<std::uint64_t> running(const std::vector<Member>& members,
                                                   ClusterId cluster) const {
    std::vector<std::uint64_t> numbers;
    for (const auto& [n, server] : servers_) {
      if (server.up && server.self.has_id() && server.self.cluster == cluster &&
          std::ranges::count(members, server.self.id, &Member::id) != 0)
        numbers.push_back(n);
    }
    return numbers;
  }
  [[nodiscard]] bool has_quorum(const std::vector<Member>& members, ClusterId cluster) const {
    return is_majority(running(members, cluster), as_servers(members, {}));
  }

  ZooReports answers(double lost) {
    ZooReports reports;
    for (const auto& [n, server] : servers_) {
      if (server.up && !rng_.chance(lost))
        reports[n] = decode_report(encode_report(server.self)).value_or(ZooReport());
    }
    return reports;
  }

  void act(std::uint64_t n, double lost) {
    Server& server = servers_[n];
    if (!server.up) return;
    if (server.self.waits()) return wait(server, lost);
    const ClusterId cluster = server.self.cluster;
    if (!histories_.contains(cluster)) {
      if (!has_quorum(server.self.members, cluster)) return;
      ASSERT_TRUE(histories_.empty()) << "a second history";
      histories_[cluster] = {server.self.members, as_servers(server.self.members, server.self.list())};
    }
    History& history = histories_.at(cluster);
    if (history.removed.contains(server.self.id)) {
      server.self.state = ZooState::outdated;
      return restart(n, false);
    }
    if (!has_quorum(history.members, cluster)) return;
    if (!rng_.chance(lost)) {
      server.heard = answers(lost);
      server.heard[n] = server.self;
    }
    if (std::ranges::count(voters_of(history.members), n) != 0) lead(server, history);
  }

  void wait(Server& server, double lost) {
    ZooReports others = answers(lost);
    std::erase_if(others, [&](const auto& each) {
      return each.first == server.self.number || !server.self.list().contains(each.first);
    });
    const ZooEntry entry = enter_ensemble(server.self, others);
    ASSERT_NE(entry.place.has_value(), !entry.awaited.empty());
    if (!entry.place) return;
    ZooReport& self = server.self;
    self.cluster = entry.place->cluster.none() ? ClusterId(++drawn_) : entry.place->cluster;
    self.id = entry.place->id;
    self.members = first_members(entry.place->first);
    self.state = self.members.empty() ? ZooState::member : ZooState::untouched;
    if (histories_.empty()) return;
    ASSERT_TRUE(histories_.contains(self.cluster)) << "a second ensemble";
    ASSERT_FALSE(histories_.at(self.cluster).used.contains(self.id)) << "an id on a second disk";
  }

  void lead(const Server& leader, History& history) {
    const ClusterId cluster = leader.self.cluster;
    Circumstances now{.connected = running(history.members, cluster),
                      .used_up = [&](NodeId id) { return history.removed.contains(id); }};
    for (const auto& [n, report] : leader.heard) {
      if (report.waits()) now.tickets[n] = report.ticket;
    }
    const auto agreed = agree_on_list(history.listed, history.members, leader.self, leader.heard).list;
    history.listed = agreed.value_or(history.listed);
    const auto next = next_members(history.members, history.listed, now);
    if (has_quorum(next, cluster)) {
      for (const Member& member : history.members) {
        if (std::ranges::count(next, member.id, &Member::id) == 0) history.removed.insert(member.id);
      }
      history.members = next;
    }
    for (const std::uint64_t n : now.connected) {
      ZooReport& self = servers_[n].self;
      self.state = ZooState::member;
      self.has_leader = true;
      self.members = history.members;
      history.used.insert(self.id);
    }
  }

  Rng rng_;
  std::map<std::uint64_t, Server> servers_;
  std::map<ClusterId, History> histories_;
  std::string target_;
  std::string host_ = "h";
  std::uint64_t drawn_ = 0;
};

TEST(ZooAgreement, EditsRestartsAndLostDisksKeepOneHistoryAndEndAtTheList) {
  int lost_disks = 0;
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    Operated servers(seed);
    for (int edit = 0; edit < 5; ++edit) {
      servers.edit();
      for (int step = 0; step < 150; ++step) servers.stir();
      servers.settle();
      ASSERT_FALSE(HasFailure()) << "seed " << seed << ", edit " << edit;
    }
    lost_disks += servers.lost_disks;
  }
  EXPECT_GT(lost_disks, 100);
}

ZooReport empty_server(std::uint64_t number, const std::string& numbers) {
  return {.state = ZooState::empty, .number = number, .file = file_of(numbers), .ticket = "t"};
}
ZooReport member_of(const std::string& members, std::uint64_t number, std::string file) {
  return {.state = ZooState::member,
          .number = number,
          .file = std::move(file),
          .cluster = ClusterId(7),
          .id = NodeId(number),
          .has_leader = true,
          .members = first_members(list_of(members))};
}
ZooAgreement agreement_of(const std::string& members, const std::vector<std::string>& files,
                          bool reconfig = false) {
  ZooReports reports;
  for (std::uint64_t n = 1; n <= files.size(); ++n) reports[n] = member_of(members, n, files[n - 1]);
  reports.rbegin()->second.reconfig = reconfig;
  return agree_on_list(list_of(members), reports.at(1).members, reports.at(1), reports);
}

TEST(ZooAgreement, AnEmptyMajorityWaitsForEveryListedServer) {
  const ZooReport own = empty_server(1, "1 2 3o");
  ZooReports others{{2, empty_server(2, "1 2 3o")}};
  EXPECT_THAT(enter_ensemble(own, others).awaited, HasSubstr("server.3 does not answer"));
  others[3] = {.state = ZooState::old_release, .number = 3};
  EXPECT_THAT(enter_ensemble(own, others).awaited, HasSubstr("server.3 runs release 0.2"));
  others[3] = empty_server(3, "1 2 3");
  EXPECT_THAT(enter_ensemble(own, others).awaited, HasSubstr("server.3 lists 1, 2, 3"));
  others[3] = empty_server(3, "1 2 3o");
  EXPECT_TRUE(enter_ensemble(own, others).place);
  others[3].state = ZooState::outdated;
  EXPECT_THAT(enter_ensemble(own, others).awaited, HasSubstr("server.3 has data"));
}

TEST(ZooAgreement, AListCountsWhenEveryVoterThatStaysHasIt) {
  const std::string three = file_of("1 2 3");
  const std::string five = file_of("1 2 3 4 5");
  EXPECT_THAT(agreement_of("1 2 3", {five, five, three}).awaited, HasSubstr("server.3 lists 1, 2, 3"));
  EXPECT_THAT(agreement_of("1 2 3", {five, five}).awaited, HasSubstr("server.3 does not answer"));
  EXPECT_FALSE(agreement_of("1 2 3", {file_of("1 2 3 4"), file_of("1 2 3 4"), three}).list);
  EXPECT_EQ(agreement_of("1 2 3", {five, five, five}).list.value_or(ZooServers()).size(), 5U);
  EXPECT_FALSE(agreement_of("1 2 3", {five, five, five}, true).list);
  EXPECT_THAT(agreement_of("1", {three}).awaited, HasSubstr("server.2 does not answer"));
  EXPECT_EQ(to_string(agreement_of("1 2 3", {"", three}).list.value_or(ZooServers())),
            to_string(list_of("1")));
  EXPECT_FALSE(
      agreement_of("1 2 3 4", {file_of("1 2"), file_of("1 2"), file_of("3 4"), file_of("3 4")}).list);
  EXPECT_EQ(numbers_of(agreement_of("1 2o", {file_of("1 2o"), ""}).list.value_or(ZooServers())),
            "1, 2 (observer)");
}

TEST(ZooAgreement, AListDoesNotDropARunningMajority) {
  const std::string three = file_of("1 2 3");
  const ZooAgreement found = agreement_of("1 2 3", {"", three, three});
  EXPECT_FALSE(found.list);
  EXPECT_THAT(found.awaited, testing::ContainsRegex("drops the servers 2, 3.*stop 1 of them"));
  ZooReports reports{{1, member_of("1 2 3", 1, "")}, {2, member_of("1 2 3", 2, three)}};
  for (const ZooReport& third :
       {ZooReport{.number = 3, .linked = true}, ZooReport{.state = ZooState::old_release, .number = 3}}) {
    reports[3] = third;
    EXPECT_FALSE(agree_on_list(list_of("1 2 3"), reports.at(1).members, reports.at(1), reports).list);
  }
}

TEST(ZooAgreement, OutdatedDataGivesWayOnlyToItsOwnEnsemble) {
  ZooReport own = empty_server(2, "1 2");
  own.state = ZooState::outdated;
  own.cluster = ClusterId(7);
  ZooReport leader = member_of("1", 1, file_of("1 2"));
  const auto agreed = [&] {
    return agree_on_list(list_of("1"), first_members(list_of("1")), leader, {{1, leader}, {2, own}});
  };
  leader.members = next_members(leader.members, list_of("1 2"), {.connected = {1}, .tickets = {{2, "t"}}});
  EXPECT_TRUE(enter_ensemble(own, {{1, leader}}).place);
  EXPECT_TRUE(agreed().list);
  leader.cluster = ClusterId(8);
  EXPECT_FALSE(enter_ensemble(own, {{1, leader}}).place);
  EXPECT_EQ(enter_ensemble(own, {{1, leader}}).foreign, 1U);
  EXPECT_FALSE(enter_ensemble(own, {{1, leader}, {3, member_of("3", 3, "")}}).place);
  EXPECT_THAT(agreed().awaited, HasSubstr("server.2 has the data of another ensemble"));
}

TEST(ZooAgreement, AServerYieldsToAnotherEnsembleThatHasItAsAMember) {
  const auto asker = [](const std::string& lines) {
    const ZooServers servers = parse_zoo_servers(lines).value();
    const Circumstances all{.connected = {1, 2}};
    ZooReport report = member_of("2", 2, lines);
    report.cluster = ClusterId(8);
    report.members = next_members(next_members({}, servers, all), servers, all);
    return report;
  };
  const ZooReport alone = member_of("1", 1, "server.1=0.0.0.0:1:2");
  const ZooReport of_three = member_of("1 4 5", 1, file_of("1 4 5"));
  ZooReport other = asker(file_of("1 2"));
  EXPECT_TRUE(is_claimed_by(alone, other));
  EXPECT_TRUE(is_claimed_by(of_three, other));
  EXPECT_FALSE(is_claimed_by(of_three, asker(file_of("1o 2"))));
  EXPECT_FALSE(is_claimed_by(of_three, asker(file_of("1 2", "elsewhere"))));
  EXPECT_FALSE(is_claimed_by(alone, asker(file_of("2") + "server.1=h1:5:6")));
  EXPECT_FALSE(is_claimed_by(alone, asker(file_of("2"))));
  other.has_leader = false;
  EXPECT_FALSE(is_claimed_by(alone, other));
  other.has_leader = true;
  other.cluster = alone.cluster;
  EXPECT_FALSE(is_claimed_by(alone, other));
}

TEST(ZooAgreement, AnAddressComesFromTheFilesOfTheOthers) {
  const auto lines = [](const std::vector<std::string>& files) {
    return to_string(agreement_of("1 2 3", files).list.value_or(ZooServers()));
  };
  const std::string three = file_of("1 2 3");
  const std::string moved = file_of("1 2") + file_of("3", "new");
  EXPECT_EQ(lines({three + "server.1=0.0.0.0:1:2", three + "server.2=localhost:1:2", three}),
            to_string(list_of("1 2 3")));
  EXPECT_THAT(lines({moved, three, moved}), HasSubstr("server.3=h3:"));
  EXPECT_THAT(lines({moved, moved, moved}), HasSubstr("server.3=new3:"));
}

TEST(ZooAgreement, OnlyAnEnsembleWithoutAMajorityOfTheListYieldsToAnother) {
  const ZooReport single = member_of("1", 1, file_of("1 2 3"));
  ZooReport pair = member_of("1 2 3", 2, file_of("1 2 3"));
  pair.cluster = ClusterId(8);
  EXPECT_EQ(find_rival(single, {{2, pair}}), 2U);
  EXPECT_FALSE(find_rival(pair, {{1, single}}));
  pair.has_leader = false;
  EXPECT_FALSE(find_rival(single, {{2, pair}}));
}

TEST(ZooAgreement, ADamagedReportIsRefusedOrHarmless) {
  const ZooReport own = member_of("1 2", 1, file_of("1 2"));
  const std::string sound = encode_report(member_of("1 2", 2, file_of("1 2")));
  Rng rng(1);
  for (int round = 0; round < 5000; ++round) {
    std::string bytes = sound;
    bytes[rng.below(bytes.size())] = static_cast<char>(rng.next());
    const auto report = decode_report(bytes);
    if (!report) continue;
    const ZooReports reports{{1, own}, {report->number, *report}};
    const auto agreed = agree_on_list(list_of("1 2"), own.members, own, reports).list;
    EXPECT_TRUE(!agreed || count_voters(*agreed) != 0);
    EXPECT_FALSE(enter_ensemble(empty_server(1, "1 2"), reports).place);
  }
}

}  // namespace
}  // namespace quorate::server
