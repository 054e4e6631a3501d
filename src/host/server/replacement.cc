#include "server/replacement.h"

#include <algorithm>
#include <filesystem>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "config/keyspace_text.h"
#include "net/address.h"
#include "runtime/progress.h"
#include "server/logless.h"

namespace quorate::server {
namespace {

std::string all_directories(const Config& config) {
  return config.log_directory.empty() ? config.data : config.data + " and " + config.log_directory;
}

bool was_in_a_pool(const Config& config) {
  std::error_code ignored;
  return !config.pool.seeds.empty() || std::filesystem::exists(config.data + "/pool.member", ignored);
}

// A pool leaves the members of such a keyspace to the operator, as file_of() in pool/setup.cc has it.
bool has_pinned_keyspace(const Config& config) {
  return config.source == "flags" || std::ranges::any_of(config.keyspaces, [](const Keyspace& each) {
           return !why_unmovable(each).empty();
         });
}

std::string other_members(const Config& config) {
  if (!config.pool.seeds.empty()) return config.pool.seeds;
  std::vector<std::string> seeds;
  for (const auto& [id, info] : config.members) {
    if (!info.peer_urls.empty() && !net::share_an_url(info.peer_urls, config.peer_urls))
      seeds.push_back(info.peer_urls.front());
  }
  return seeds.empty() ? "HOST:PORT" : fmt::format("{}", fmt::join(seeds, ","));
}

std::string steps_in_a_pool(const Config& config) {
  std::string command = fmt::format("quorate serve --join {} --data {}", other_members(config), config.data);
  if (!config.name.empty()) command += " --name " + config.name;
  if (const auto own = net::parse_address(config.peer_urls.empty() ? "" : config.peer_urls.front()))
    command += fmt::format(" --host {} --peer-port {}", own->host, own->port);
  if (!config.pool.zone.empty()) command += " --zone " + config.pool.zone;
  if (config.peer_tls && !config.peer_tls->ca.empty()) {
    command += fmt::format(" --peer-cert-file {} --peer-key-file {} --peer-trusted-ca-file {}",
                           config.peer_tls->certificate, config.peer_tls->key, config.peer_tls->ca);
  }
  return fmt::format(
      "empty {}, and from now on start this node with `{} --token TOKEN`. `quorate node token` prints the "
      "token "
      "at another node. The new node takes the place of the old one",
      all_directories(config), command);
}

std::string steps_by_member_verbs(const Config& config, bool removed) {
  const std::string remove = removed ? "" : fmt::format("`quorate member remove {}` and ", config.name);
  const std::string start =
      config.source == "flags"
          ? "--initial-cluster-state existing"
          : fmt::format(R"(join = true, name = "{}", advertise = "{}" and no id in its [node])", config.name,
                        config.peer_urls.empty() ? "" : config.peer_urls.front());
  return fmt::format(
      "run {}`quorate member add {} --peer-urls {}` at another member, once for each keyspace, and under a "
      "Byzantine protocol at f + 1 members. Then empty {}, and start this node with {}",
      remove, config.name, fmt::join(config.peer_urls, ","), all_directories(config), start);
}

std::string replacement_steps(const Config& config, bool pooled, bool removed) {
  if (config.zoo_cfg) {
    return fmt::format(
        "move all but myid out of {}, and start this server. The ensemble takes it as a new one",
        all_directories(config));
  }
  if (!config.keyspaces.empty() && std::ranges::all_of(config.keyspaces, stands_alone)) {
    return fmt::format(
        "give it a new id, in node.peers of every node too, and restart the others one by one. Then empty "
        "{}, "
        "and start this node with join = true",
        all_directories(config));
  }
  if (!pooled) return steps_by_member_verbs(config, removed);
  if (!has_pinned_keyspace(config)) return steps_in_a_pool(config);
  return steps_by_member_verbs(config, removed) +
         ". If those commands answer that the pool chooses the members, do this instead: " +
         steps_in_a_pool(config);
}

}  // namespace

std::string with_replacement_steps(std::string reason, const Config& config) {
  if (!reason.contains("remove this member") && !reason.contains("Remove this member")) return reason;
  const bool pooled = was_in_a_pool(config) || reason.contains(runtime::in_a_pool_note);
  return reason + ". To replace this node, " + replacement_steps(config, pooled, false) +
         ". If no majority of the nodes is left, see `quorate recover --help`";
}

std::string steps_to_join_again(const Config& config) {
  return "To take part again, " + replacement_steps(config, was_in_a_pool(config), true);
}

}  // namespace quorate::server
