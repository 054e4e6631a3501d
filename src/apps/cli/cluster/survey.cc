#include "cli/cluster/survey.h"

#include <algorithm>
#include <charconv>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "client/etcd.h"
#include "command/text/text.h"

namespace quorate::cli {
namespace {

constexpr std::chrono::seconds moment{1};
constexpr std::size_t overview_columns = 80;

std::optional<std::uint64_t> hex_number(const std::string& text) {
  std::uint64_t value = 0;
  const char* end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, value, 16);
  return error == std::errc() && stop == end ? std::optional(value) : std::nullopt;
}

void ask(const Command& command, Surveyed& one) {
  one.error = "the member has not published its client URLs yet";
  for (const auto& url : one.member.clienturls()) {
    if (const auto address = client::parse_endpoint(url); !address) {
      one.error = address.error();
      continue;
    }
    one.endpoint = command.endpoints(url).front();
    auto answer =
        command.connect({*one.endpoint}, moment)->call(client::rpc::status, etcdserverpb::StatusRequest());
    if (answer && !one.endpoint->path.empty() && answer->header().member_id() != one.member.id()) {
      one.error = url + " is a socket on another machine";
      continue;
    }
    if (answer) {
      one.status = std::move(*answer);
      return;
    }
    one.error = answer.error().message;
  }
}

// Without a leader a new member can not tell the others where clients reach it; the user may know.
void ask_given(const Command& command, std::vector<Surveyed>& members) {
  for (const auto& endpoint : command.endpoints()) {
    auto answer =
        command.connect({endpoint}, moment)->call(client::rpc::status, etcdserverpb::StatusRequest());
    if (!answer) continue;
    const auto found = std::ranges::find(members, answer->header().member_id(),
                                         [](const Surveyed& one) { return one.member.id(); });
    if (found == members.end() || found->status) continue;
    found->endpoint = endpoint;
    found->status = std::move(*answer);
  }
}

std::string state_of(const Surveyed& one, const Survey& all) {
  if (!one.endpoint && all.title.empty()) return "not started";
  if (!one.status) return "no answer";
  if (one.member.islearner()) return "learner";
  if (!all.has_leaders) return "member";
  return one.status->leader() == one.member.id() ? "leader" : "follower";
}

// A table, or a list if long names and addresses make the table too wide.
std::string member_lines(const Survey& all) {
  Table table({"NAME", "STATE", "DB SIZE", "APPLIED", "ENDPOINT"});
  std::string list;
  for (const auto& one : all.members) {
    const std::string where = one.endpoint ? one.endpoint->text : "";
    const std::string size = one.status ? human_bytes(static_cast<std::uint64_t>(one.status->dbsize())) : "";
    const std::string applied = one.status ? std::to_string(one.status->raftappliedindex()) : "";
    table.row({called(one.member), state_of(one, all), size, applied, where});
    list += fmt::format("{}: {}", called(one.member), state_of(one, all));
    if (one.status) list += fmt::format(", {}, applied {}", size, applied);
    list += one.endpoint ? "\n  " + where + "\n" : "\n";
  }
  const std::string boxes = table.str();
  return boxes.find('\n') <= overview_columns ? boxes : wrap_lines(list, overview_columns);
}

// Each version once.
std::string versions(const std::vector<Surveyed>& members) {
  std::set<std::string> all;
  for (const auto& one : members) {
    if (one.status) all.insert(one.status->version());
  }
  return fmt::format("{}", fmt::join(all, " and "));
}

std::expected<Survey, client::Status> survey_by_node(const Command& command, const Reached& reached) {
  constexpr client::Rpc<quoratepb::KeyspaceStatusRequest, quoratepb::KeyspaceStatus> status_rpc{
      "/quoratepb.Admin/Status", true};
  const auto told = reached.client->call(status_rpc, quoratepb::KeyspaceStatusRequest());
  if (!told) return std::unexpected(told.error());
  Survey found{std::vector<Surveyed>()};
  found.title = fmt::format("keyspace {}, {} under {}", reached.about.keyspace(), reached.about.model(),
                            reached.about.protocol());
  found.has_leaders = told->has_leaders();
  found.quorum = told->quorum();
  for (const auto& each : told->members()) {
    Surveyed one{.member = each.member(), .endpoint = {}, .status = {}, .error = each.error()};
    if (each.has_status()) one.status = each.status();
    for (const auto& url : each.member().clienturls()) {
      if (client::parse_endpoint(url)) one.endpoint = command.endpoints(url).front();
    }
    found.members.push_back(std::move(one));
  }
  return found;
}

}  // namespace

const Surveyed* Survey::leader() const {
  const auto found = std::ranges::find_if(members, [](const Surveyed& one) {
    return one.status && one.status->leader() != 0 && one.status->leader() == one.member.id();
  });
  return found == members.end() ? nullptr : &*found;
}

std::string Survey::missing_leader() const {
  const auto knows_one = [](const Surveyed& one) { return one.status && one.status->leader() != 0; };
  if (!has_leaders || std::ranges::any_of(members, knows_one)) return {};
  std::size_t voters = 0;
  std::vector<std::string> silent;
  for (const auto& one : members) {
    if (one.member.islearner()) continue;
    ++voters;
    if (!one.status) silent.push_back(called(one.member));
  }
  const std::size_t answering = voters - silent.size();
  const std::size_t needed = quorum != 0 ? quorum : voters / 2 + 1;
  const std::string count =
      fmt::format("no leader: {} of {} members answer{}", answering, voters, answering == 1 ? "s" : "");
  if (answering >= needed)
    return count +
           "; they are electing one, or can not reach each other. Try again, then check the peer network";
  return fmt::format("{}, and {} are needed. Start these members or check their network: {}", count, needed,
                     fmt::join(silent, ", "));
}

bool Survey::all_answer() const {
  return std::ranges::all_of(members, [](const Surveyed& one) { return one.status || !one.endpoint; });
}

bool Survey::serves() const {
  if (title.empty()) return all_answer() && missing_leader().empty();
  return std::ranges::all_of(members, [](const Surveyed& one) {
    return one.status ? one.status->errors().empty() : one.member.islearner();
  });
}

std::string Survey::overview() const {
  std::string complaints;
  std::int64_t revision = 0;
  std::uint64_t term = 0;
  for (const auto& one : members) {
    const std::string name = called(one.member);
    if (!one.status) {
      if (one.endpoint || !title.empty()) complaints += fmt::format("{}: {}\n", name, one.error);
      continue;
    }
    revision = std::max(revision, one.status->header().revision());
    term = std::max(term, one.status->raftterm());
    for (const auto& error : one.status->errors()) complaints += fmt::format("{}: {}\n", name, error);
  }
  const Surveyed* leads = leader();
  const std::string no_leader = missing_leader();
  if (!no_leader.empty()) complaints += "The cluster has " + no_leader + "\n";
  std::string heading = title.empty() ? "" : title + "\n";
  if (has_leaders) {
    heading += fmt::format("{}, term {}, ",
                           leads == nullptr ? "no leader found" : "leader " + called(leads->member), term);
  }
  if (title.empty()) heading += fmt::format("revision {}, ", revision);
  heading += fmt::format("version {}\n", versions(members));
  return wrap_lines(heading, overview_columns) + member_lines(*this) +
         wrap_lines(complaints, overview_columns);
}

std::expected<Survey, client::Status> survey(const Command& command) {
  std::expected<etcdserverpb::MemberListResponse, client::Status> known;
  (void)command.credentials(command.endpoints());  // from any endpoint, and not only from the first
  for (const auto& endpoint : command.endpoints()) {
    known = command.connect({endpoint}, moment)
                ->call(client::rpc::member_list, etcdserverpb::MemberListRequest());
    if (known) break;
  }
  if (!known) return std::unexpected(known.error());
  std::vector<Surveyed> all;
  for (const auto& member : known->members()) {
    all.push_back({.member = member, .endpoint = {}, .status = {}, .error = {}});
    ask(command, all.back());
  }
  const auto silent = [](const Surveyed& one) { return !one.status; };
  if (std::ranges::any_of(all, silent)) ask_given(command, all);
  return Survey(std::move(all));
}

Survey survey(const Command& command, const Reached& reached) {
  if (!reached.has_etcd_api()) return expect(survey_by_node(command, reached));
  try {
    return expect(survey(command));
  } catch (const Failure&) {
    // etcd's login needs a quorum, and that of the admin service does not.
    if (!reached.has_admin) throw;
    if (auto found = survey_by_node(command, reached)) return *std::move(found);
    throw;
  }
}

std::string called(const etcdserverpb::Member& member) {
  if (!member.name().empty()) return member.name();
  return member.peerurls().empty() ? fmt::format("{:x}", member.id()) : member.peerurls(0);
}

std::expected<std::uint64_t, std::string> find_member(
    const google::protobuf::RepeatedPtrField<etcdserverpb::Member>& members, const std::string& typed) {
  const auto id = hex_number(typed);
  std::vector<std::uint64_t> meant;
  std::string all;
  for (const auto& member : members) {
    if (member.name() == typed || member.id() == id) meant.push_back(member.id());
    all += fmt::format("{}{} ({:x})", all.empty() ? "" : ", ", called(member), member.id());
  }
  if (meant.size() == 1) return meant.front();
  if (meant.size() > 1)
    return std::unexpected(fmt::format("'{}' may be several members; give the ID: {}", typed, all));
  if (id) return *id;  // the server says that there is none
  return std::unexpected(fmt::format("there is no member '{}'; there are {}", typed, all));
}

std::uint64_t find_member(const Command& command, const std::string& typed) {
  const auto known = command.connect()->call(client::rpc::member_list, etcdserverpb::MemberListRequest());
  if (!known && hex_number(typed)) return *hex_number(typed);
  const auto found = find_member(expect(known).members(), typed);
  if (!found) throw Failure{kBadArguments, found.error()};
  return *found;
}

}  // namespace quorate::cli
