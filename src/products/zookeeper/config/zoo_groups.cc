#include "zookeeper/config/zoo_groups.h"

#include <algorithm>
#include <bit>
#include <charconv>
#include <map>
#include <string>

#include "config/setting.h"

namespace quorate::server {
namespace {

struct Vote {
  std::string group;
  std::uint64_t weight = 1;
};

// Most groups must have most of their weight. A group without any weight does not count.
bool is_quorum_of_groups(const std::vector<Vote>& votes, std::uint32_t present) {
  std::map<std::string, std::pair<std::uint64_t, std::uint64_t>> groups;
  for (std::size_t i = 0; i < votes.size(); ++i) {
    if (votes[i].weight == 0) continue;
    auto& [here, all] = groups[votes[i].group];
    all += votes[i].weight;
    here += (present >> i & 1U) != 0 ? votes[i].weight : 0;
  }
  const auto won = std::ranges::count_if(
      groups, [](const auto& each) { return 2 * each.second.first > each.second.second; });
  return 2 * static_cast<std::size_t>(won) > groups.size();
}

bool are_plain_majorities(const std::vector<Vote>& votes) {
  constexpr std::size_t most_to_try = 16;
  if (votes.size() > most_to_try) return false;
  for (std::uint32_t present = 0; present < 1U << votes.size(); ++present) {
    const bool majority = 2 * static_cast<std::size_t>(std::popcount(present)) > votes.size();
    if (is_quorum_of_groups(votes, present) != majority) return false;
  }
  return true;
}

std::map<std::uint64_t, std::string> groups_of_servers(ZooProperties& properties) {
  std::map<std::uint64_t, std::string> groups;
  for (const std::string& key : properties.left("group.")) {
    for (const std::string& text : split(properties.take(key), ':')) {
      std::uint64_t number = 0;
      const char* end = text.data() + text.size();
      if (std::from_chars(text.data(), end, number).ptr != end)
        properties.fail(key, "must be numbers of servers, as in 1:2:3");
      if (!groups.emplace(number, key).second) properties.fail(key, "server." + text + " is in two groups");
    }
  }
  return groups;
}

}  // namespace

void check_zoo_groups(ZooProperties& properties, const std::vector<std::uint64_t>& voters) {
  auto keys = properties.left("group.");
  if (keys.empty()) keys = properties.left("weight.");
  if (keys.empty() || voters.empty()) return;
  auto groups = groups_of_servers(properties);
  std::vector<Vote> votes;
  for (const auto number : voters) {
    const std::string name = std::to_string(number);
    if (!groups.contains(number)) properties.fail(keys.front(), "server." + name + " is in no group");
    votes.push_back({groups[number], static_cast<std::uint64_t>(properties.number("weight." + name, 1, 0))});
  }
  if (!are_plain_majorities(votes)) {
    properties.fail(
        keys.front(),
        "these groups and weights bear other failures than a majority of the servers, which decides "
        "here. If that will do, remove the group and weight lines, and make each server of weight 0 an "
        "observer");
  }
}

}  // namespace quorate::server
