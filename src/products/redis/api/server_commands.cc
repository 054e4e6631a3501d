// What a node tells of itself. None of it needs a quorum.
#include <algorithm>
#include <iterator>
#include <utility>

#include <fmt/format.h>
#include <unistd.h>

#include "redis/api/conversation.h"

namespace quorate::api::redis {
namespace {

using Named = std::vector<std::pair<std::string_view, std::string>>;

std::string databases_text(const models::redis::State& state) {
  std::string text;
  for (std::size_t i = 0; i < state.databases.size(); ++i) {
    const auto& each = state.databases[i];
    if (each.keys != 0)
      text += fmt::format("db{}:keys={},expires={},avg_ttl=0\r\n", i, each.keys, each.expiring);
  }
  return text;
}

std::string standing_text(const Standing& standing, const models::redis::State& state) {
  std::string figures;
  for (const auto& [name, value] : standing.figures) figures += fmt::format("{}:{}\r\n", name, value);
  return fmt::format(
      "keyspace:{}\r\nprotocol:{}\r\nmember:{}\r\nleader:{}\r\nterm:{}\r\napplied:{}\r\nrevision:{}\r\n{}",
      standing.keyspace, standing.protocol, standing.self, standing.leader, standing.term, standing.applied,
      state.revision, figures);
}

// Every node takes writes, so each calls itself a master. One that is cut off looks like a replica that has
// lost its master, which is what the checks of balancers and clients know.
Named info_sections(const Port& port, const http::Limits& limits) {
  const models::redis::State& state = port.backend.state();
  const auto uptime = (http::Clock::now() - port.begun) / 1s;
  const auto blocked =
      std::ranges::count_if(port.conversations, [](const auto& each) { return each.second->blocked(); });
  return {
      {"Server",
       fmt::format("redis_version:{}\r\nredis_mode:standalone\r\nserver_name:quorate\r\narch_bits:64\r\n"
                   "process_id:{}\r\ntcp_port:{}\r\nuptime_in_seconds:{}\r\nuptime_in_days:{}\r\n",
                   redis_version, ::getpid(), port.settings.port, uptime, uptime / 86'400)},
      {"Clients", fmt::format("connected_clients:{}\r\nmaxclients:{}\r\nblocked_clients:{}\r\n",
                              port.conversations.size(), limits.max_connections, blocked)},
      {"Memory", fmt::format("used_memory:{}\r\nmaxmemory:{}\r\nmaxmemory_policy:noeviction\r\n", state.bytes,
                             port.settings.quota)},
      {"Persistence", "loading:0\r\naof_enabled:1\r\n"},
      {"Stats", fmt::format("total_connections_received:{}\r\ntotal_commands_processed:{}\r\n"
                            "total_net_input_bytes:{}\r\ntotal_net_output_bytes:{}\r\nevicted_keys:0\r\n"
                            "pubsub_channels:{}\r\npubsub_patterns:{}\r\n",
                            port.counts.connections, port.counts.commands, port.traffic.received,
                            port.traffic.sent, port.audience->topics(Subscription::channel).size(),
                            port.audience->topics(Subscription::pattern).size())},
      {"Replication", !port.cut_off() ? "role:master\r\nconnected_slaves:0\r\n"
                                      : "role:slave\r\nmaster_link_status:down\r\nconnected_slaves:0\r\n"},
      {"Cluster", "cluster_enabled:0\r\n"},
      {"Quorate", standing_text(port.backend.standing(), state)},
      {"Keyspace", databases_text(state)}};
}

void describe_command(Reply& reply, const Signature& command) {
  namespace flag = models::redis::flag;
  std::vector<const char*> flags;
  if (command.has(flag::writes) && !command.has(flag::may_write)) flags.push_back("write");
  if (command.has(flag::reads)) flags.push_back("readonly");
  if (command.has(flag::grows)) flags.push_back("denyoom");
  reply.array(10);
  reply.bulk(command.name);
  reply.integer(command.arity);
  reply.set(flags.size());
  for (const char* each : flags) reply.status(each);
  for (const int each : {command.first_key, command.last_key, command.key_step}) reply.integer(each);
  for (int i = 0; i < 4; ++i) reply.array(0);  // categories, tips, key specifications, subcommands
}

}  // namespace

void Conversation::info(Words words) {
  const Words asked = words.subspan(1);
  std::string text;
  for (const auto& section : info_sections(port_, connection_.hub().limits)) {
    const auto names_it = [name = models::redis::lower(section.first)](std::string_view word) {
      return is(word, name) || is(word, "all") || is(word, "default") || is(word, "everything");
    };
    if (!asked.empty() && std::ranges::none_of(asked, names_it)) continue;
    text += fmt::format("{}# {}\r\n{}", text.empty() ? "" : "\r\n", section.first, section.second);
  }
  reply_.verbatim(text);
}

// The one setting that libraries change is in the state, and so holds for all nodes.
void Conversation::set_config(Words words) {
  if (words.size() != 4 || !is(words[2], "notify-keyspace-events"))
    return reply_.error(
        "ERR CONFIG SET takes only notify-keyspace-events. Other settings are in the keyspace's "
        "configuration");
  const Signature& internal = *models::redis::find_spec("set-event-classes");
  if (refuses_added({"config set", 4, internal.flags})) return;
  accept(models::redis::packed(std::array<std::string_view, 2>{internal.name, words[3]}), internal.flags);
}

void Conversation::role(Words /*words*/) {
  const bool master = !port_.cut_off();
  reply_.array(master ? 3 : 5);
  reply_.bulk(master ? "master" : "slave");
  if (master) return reply_.count(port_.backend.standing().applied), reply_.array(0);
  reply_.bulk("?"), reply_.count(0), reply_.bulk("connect"), reply_.integer(-1);
}

// Every write that was answered is on a majority's disks, so there is nothing to wait for.
void Conversation::wait(Words words) {
  if (!models::redis::integer_of(words[1]))
    return reply_.error("ERR value is not an integer or out of range");
  const auto timeout = models::redis::integer_of(words[2]);
  if (!timeout) return reply_.error("ERR timeout is not an integer or out of range");
  if (*timeout < 0) return reply_.error("ERR timeout is negative");
  reply_.integer(std::ranges::count(port_.backend.standing().members, true, &Standing::Member::voter) / 2);
}

void Conversation::config(Words words) {
  if (is(words[1], "set")) return set_config(words);
  if (!is(words[1], "get") || words.size() < 3)
    return no_subcommand(words, "CONFIG GET and SET. Its settings are in the keyspace's configuration");
  const http::Limits& limits = connection_.hub().limits;
  Named values = {{"appendfsync", "always"},
                  {"appendonly", "yes"},
                  {"cluster-enabled", "no"},
                  {"databases", std::to_string(models::redis::database_count)},
                  {"maxclients", std::to_string(limits.max_connections)},
                  {"maxmemory", std::to_string(port_.settings.quota)},
                  {"maxmemory-policy", "noeviction"},
                  {"notify-keyspace-events", port_.backend.event_classes()},
                  {"port", std::to_string(port_.settings.port)},
                  {"proto-max-bulk-len", std::to_string(port_.settings.max_request_bytes)},
                  {"save", ""},
                  {"timeout", std::to_string(limits.idle_timeout / 1s)}};
  std::erase_if(values, [&words](const auto& each) {
    return std::ranges::none_of(words.subspan(2), [&each](std::string_view pattern) {
      return models::redis::matches(models::redis::lower(pattern), each.first);
    });
  });
  reply_.map(values.size());
  for (const auto& [name, value] : values) {
    reply_.bulk(name);
    reply_.bulk(value);
  }
}

void Conversation::command(Words words) {
  std::vector<const Signature*> all;
  for (const auto& each : models::redis::specs()) {
    if (!each.has(models::redis::flag::internal)) all.push_back(&each);
  }
  for (const Own& each : own_commands()) all.push_back(&each);
  if (words.size() == 1 || (words.size() == 2 && is(words[1], "info"))) {
    reply_.array(all.size());
    for (const Signature* each : all) describe_command(reply_, *each);
  } else if (words.size() == 2 && is(words[1], "count")) {
    reply_.count(all.size());
  } else if (words.size() == 2 && is(words[1], "list")) {
    reply_.array(all.size());
    for (const Signature* each : all) reply_.bulk(each->name);
  } else if (is(words[1], "info")) {
    reply_.array(words.size() - 2);
    for (const std::string_view name : words.subspan(2)) {
      const auto found = std::ranges::find_if(all, [name](const auto* each) { return is(name, each->name); });
      found == all.end() ? reply_.null() : describe_command(reply_, **found);
    }
  } else {
    no_subcommand(words, "COMMAND, and COMMAND COUNT, LIST and INFO");
  }
}

void Conversation::time(Words /*words*/) {
  const std::int64_t now = unix_microseconds();
  reply_.array(2);
  reply_.bulk(std::to_string(now / 1'000'000));
  reply_.bulk(std::to_string(now % 1'000'000));
}

}  // namespace quorate::api::redis
