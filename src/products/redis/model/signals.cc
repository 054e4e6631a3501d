#include "redis/model/signals.h"

#include <algorithm>
#include <utility>

#include "redis/model/handlers.h"

namespace quorate::models::redis {
namespace {

// They are in the table `graves`, whose other keys have two bytes. A field in State would change the digest,
// which members of release 0.3 must be able to compute.
constexpr std::string_view used_row = "release 0.4";
constexpr std::string_view event_classes_row = "notify-keyspace-events";

constexpr std::string_view all_event_classes = "g$lshzxetd";

constexpr std::pair<std::string_view, std::string_view> renamed_events[] = {
    {"bitfield", "setbit"}, {"bitop", "set"},        {"copy", "copy_to"},    {"decr", "incrby"},
    {"decrby", "incrby"},   {"delex", "del"},        {"expireat", "expire"}, {"getdel", "del"},
    {"getex", "expire"},    {"getset", "set"},       {"hmset", "hset"},      {"hsetnx", "hset"},
    {"incr", "incrby"},     {"lpushx", "lpush"},     {"mset", "set"},        {"msetnx", "set"},
    {"pexpire", "expire"},  {"pexpireat", "expire"}, {"pfmerge", "pfadd"},   {"psetex", "set"},
    {"rpushx", "rpush"},    {"setex", "set"},        {"setnx", "set"},       {"sort", "sortstore"},
    {"unlink", "del"},      {"zincrby", "zincr"}};

}  // namespace

std::optional<std::string> normal_event_classes(std::string_view letters) {
  if (letters.find_first_not_of("Ag$lshzxetdnKE") != std::string_view::npos) return std::nullopt;
  std::string normal;
  for (const char each : all_event_classes) {
    if (letters.contains(each) || letters.contains('A')) normal += each;
  }
  if (normal == all_event_classes) normal = "A";
  for (const char each : {'n', 'K', 'E'}) {
    if (letters.contains(each)) normal += each;
  }
  return normal;
}

void Extension::load(const storage::Reader& state) {
  std::string row;
  used = state.get(table::graves, used_row, row);
  event_classes = state.get(table::graves, event_classes_row, row) ? row : "";
}

void Extension::mark_used(Store& store) {
  if (!std::exchange(used, true)) store.put(table::graves, used_row, std::nullopt, {});
}

void Extension::set_event_classes(Store& store, std::string letters) {
  store.put(table::graves, event_classes_row, store.get(table::graves, event_classes_row),
            Bytes::copy(letters));
  event_classes = std::move(letters);
}

void Extension::publish(std::string_view channel, std::string_view text, bool sharded) {
  if (wants_messages) signals.messages.push_back({std::string(channel), std::string(text), sharded});
}

void Extension::wake(std::uint8_t database, std::string_view name, std::uint64_t clients) {
  if (wants_ready_keys) signals.ready.push_back({database, std::string(name), clients});
}

void Extension::notify(char event_class, std::string_view event, std::uint8_t database,
                       std::string_view name) {
  if (!wants_messages || event.empty()) return;
  if (!event_classes.contains(event_class) && (event_class == 'n' || !event_classes.contains('A'))) return;
  const std::string place = "@" + std::to_string(database) + "__:";
  if (event_classes.contains('K')) publish("__keyspace" + place + std::string(name), event);
  if (event_classes.contains('E')) publish("__keyevent" + place + std::string(event), name);
}

std::string_view event_of(std::string_view command) {
  const auto* found =
      std::ranges::find(renamed_events, command, &std::pair<std::string_view, std::string_view>::first);
  return found == std::end(renamed_events) ? command : found->second;
}

namespace handle {

// Replies must be equal at all replicas, so the node that took the command has counted its own subscribers.
void publish(Call& call) {
  const bool sharded = call.name.ends_with("spublish");
  if (call.store.extension != nullptr) call.store.extension->publish(call.words[1], call.words[2], sharded);
  call.reply.integer(call.words.size() == 4 ? integer_of(call.words[3]).value_or(0) : 0);
}

void set_event_classes(Call& call) {
  auto letters = normal_event_classes(call.words[1]);
  if (!letters || call.store.extension == nullptr) {
    return call.reply.error(
        "ERR CONFIG SET failed (possibly related to argument 'notify-keyspace-events') - Invalid event class "
        "character. Use 'Ag$lshzxeKEtdn'.");
  }
  call.store.extension->set_event_classes(call.store, *std::move(letters));
  call.reply.ok();
}

}  // namespace handle
}  // namespace quorate::models::redis
