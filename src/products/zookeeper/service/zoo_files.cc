#include "zookeeper/service/zoo_files.h"

#include <algorithm>
#include <utility>

#include <spdlog/spdlog.h>

#include "zookeeper/service/zoo_survey.h"

namespace quorate::server {

ZooFiles::ZooFiles(const Served& served) : served_(served) {
  served_.node.links().answer_with([this](const std::string& question) { return answer(question); });
}

ZooFiles::~ZooFiles() { served_.node.links().answer_with(nullptr); }

ZooReport ZooFiles::own_report() const {
  const auto status = served_.keyspace.status();
  ZooReport own = report_from(served_.node_config, server_number(served_.node.id()));
  const bool untouched = served_.keyspace.untouched() && !status.membership.members.empty();
  own.state = untouched ? ZooState::untouched : ZooState::member;
  own.cluster = served_.node.cluster();
  own.id = served_.node.id();
  own.has_leader = !status.leader.none();
  if (!status.membership.joint() && status.membership_index <= status.applied)
    own.members = status.membership.members;
  return own;
}

std::vector<std::uint64_t> ZooFiles::linked() const {
  const auto members = served_.keyspace.status().membership.members;
  std::vector<std::uint64_t> numbers;
  for (const auto& peer : served_.node.peers()) {
    if (peer.connected && std::ranges::count(members, peer.id, &Member::id) != 0)
      numbers.push_back(server_number(peer.id));
  }
  return numbers;
}

std::string ZooFiles::answer(const std::string& question) {
  ZooReport own = own_report();
  const auto asker = decode_report(question);
  if (!asker) return encode_report(own);
  if (is_claimed_by(own, *asker)) {
    served_.node.halt(fmt::format(
        "server.{} serves other data, and has this server among its members. To join it, move all but myid "
        "out of the directories of this server. To keep the data here, remove this server there",
        asker->number));
  }
  const bool ours = asker->has_id() && asker->cluster == own.cluster;
  own.asker_was_removed = ours && served_.keyspace.removed(asker->id);
  if (listed_.contains(asker->number)) {
    due_ = due_ || leads();
    if (ours && !own.asker_was_removed) told_[asker->number] = {*asker, Clock::now()};
  }
  return encode_report(own);
}

void ZooFiles::look(const ZooServers& listed) {
  const std::pair reign(served_.keyspace.leader(), served_.keyspace.epoch());
  if (std::exchange(reign_, reign) != reign || to_string(listed) != to_string(listed_)) due_ = true;
  listed_ = listed;
  if (asking_ || served_.node.removed() || Clock::now() - asked_at_ < (due_ ? 200ms : 1000ms)) return;
  asked_at_ = Clock::now();
  const ZooReport own = own_report();
  const bool differs = !own.reconfig && !listed.empty() && file_differs(own, listed);
  // A member that lost its disk may not have the leader in its file, and then can not ask it.
  const bool misses = leads() && linked().size() + 1 < own.members.size();
  // While its voters are no majority of its file, the other servers there may come up with other data.
  if (due_ || differs || misses || !own.has_leader || !is_majority(voters_of(own.members), own.list()))
    ask(own);
}

void ZooFiles::ask(const ZooReport& own) {
  constexpr auto told_lasts = 4s;
  std::erase_if(told_, [&](const auto& each) { return Clock::now() - each.second.at > told_lasts; });
  std::vector lists{own.list(), listed_, as_servers(served_.keyspace.status().membership.members, {})};
  for (const auto& [number, told] : told_) lists.push_back(told.report.list());
  due_ = false;
  asking_ = true;
  survey(served_.node.links(), served_.node_config, own, lists,
         [this, alive = std::weak_ptr(alive_), reign = reign_](ZooReports reports) {
           if (alive.expired()) return;
           asking_ = false;
           asked_in_ = reign;
           heard(std::move(reports));
         });
}

void ZooFiles::heard(ZooReports reports) {
  const ZooReport own = own_report();
  for (const auto& [number, told] : told_) {
    if (told.report.file.empty() && reports[number].state == ZooState::silent) reports[number] = told.report;
  }
  for (const std::uint64_t number : linked())
    reports.try_emplace(number, ZooReport{.number = number}).first->second.linked = true;
  reports[own.number] = own;
  reports_ = std::move(reports);
  judged_.reset();
  for (const auto& [number, report] : reports_) {
    if (report.asker_was_removed && report.cluster == own.cluster)
      return served_.node.told_removed(report.id, {served_.keyspace.id()});
  }
  if (const auto rival = find_rival(own, reports_)) {
    return served_.node.halt(fmt::format(
        "server.{} has the same list of servers, and serves other data. Keep the data of one ensemble, and "
        "empty the directories of the other servers, but for myid",
        *rival));
  }
  const std::string now = awaited(own);
  if (std::exchange(awaited_, now) != now && !now.empty()) spdlog::warn("{}", now);
}

std::string ZooFiles::awaited(const ZooReport& own) const {
  const ZooServers list = own.list();
  const auto members = served_.keyspace.status().membership.members;
  const ZooServers present = listed_.empty() ? as_servers(members, {}) : listed_;
  if (present.empty() || !file_differs(own, present)) return {};
  if (!present.contains(own.number))
    return fmt::format("server.{} is no longer among the servers, which are {}", own.number,
                       numbers_of(present));
  const std::string differs =
      same_roles(list, present)
          ? served_.node_config.source + " has other addresses than the ensemble. "
          : fmt::format("{} lists the servers {}, and the ensemble has {}. ", served_.node_config.source,
                        numbers_of(list), numbers_of(present));
  if (own.reconfig) return differs + "With reconfigEnabled=true, only `reconfig` changes the servers";
  if (!own.has_leader) {
    return differs +
           "The change needs a leader, and so a majority of the present voters. Let them run until "
           "it is done. If they are lost, see --force-new-cluster";
  }
  const ZooAgreement agreement = agree_on_list(present, members, own, reports_);
  if (!agreement.awaited.empty()) return differs + "The change waits: " + agreement.awaited;
  const bool comes = agreement.list && !file_differs(own, *agreement.list);
  return comes ? "" : differs + "The change waits until the other files say the same";
}

// What was said under another leader may be long outdated.
bool ZooFiles::reports_are_current() const {
  return asked_in_ == std::pair(served_.keyspace.leader(), served_.keyspace.epoch());
}

std::optional<ZooServers> ZooFiles::agreed(const ZooServers& listed) {
  if (!reports_are_current()) return std::nullopt;
  const auto members = served_.keyspace.status().membership.members;
  const std::string lines = to_string(listed);
  if (!judged_ || judged_->members != members || judged_->listed != lines)
    judged_ = Judged{members, lines, agree_on_list(listed, members, own_report(), reports_).list};
  return judged_->list;
}

std::map<std::uint64_t, std::string> ZooFiles::tickets() const {
  std::map<std::uint64_t, std::string> all;
  for (const auto& [number, report] : reports_) {
    if (report.waits() && !report.has_other_data_than(served_.node.cluster()) && reports_are_current())
      all[number] = report.ticket;
  }
  return all;
}

}  // namespace quorate::server
