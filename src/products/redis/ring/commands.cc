#include "redis/ring/commands.h"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "core/codec.h"
#include "redis/model/execution.h"
#include "storage/memory_engine.h"

namespace quorate::eventual {
namespace {

namespace redis = models::redis;
namespace flag = redis::flag;

std::string error_reply(std::string_view error) {
  redis::Reply reply;
  reply.error(error);
  return std::move(reply.text);
}

class Scratch {
 public:
  explicit Scratch(const Command& command) : command_(&command) {
    state_.bytes = 1;  // so that a quota of 1 is reached
  }

  // No more members than the command needs.
  void load(std::string_view name, const Value& value, const Shape& shape, std::int64_t unix_ms) {
    if (!shape.kind) return;
    redis::Key key = open(name);
    if (shape.ends_ms != 0)
      key.record.expiry =
          store_.expiry_in(static_cast<std::uint64_t>(shape.ends_ms - unix_ms), shape.ends_ms);
    if (shape.kind == Kind::string) {
      key.record.body = *text_of(slot_of(value, Kind::string, ""));
      return store_.save(key);
    }
    redis::Collection members(store_, std::move(key),
                              shape.kind == Kind::field ? redis::Type::hash : redis::Type::set);
    for (std::size_t at = 2; command_->has(flag::names) && at < command_->words.size(); ++at) {
      const auto text = text_of(slot_of(value, *shape.kind, command_->words[at]));
      if (text) members.put(command_->words[at], text->view());
    }
    // One more tells that the key stays when the named ones go.
    for_each_slot(value, *shape.kind, [&](std::string_view member, const Bytes& text) {
      return !members.put(member, text.view()) || command_->has(flag::lists) || command_->best_effort;
    });
    members.save();
  }

  std::string run(const redis::Batch& like) {
    const redis::Batch batch{{*command_->request}, like.unix_ms, like.seed, like.quota, like.longest_string};
    redis::Execution execution(store_, batch);
    const std::uint64_t revision = state_.revision;
    (void)execution.go_on();
    has_written_ = state_.revision != revision;
    return execution.take_result().replies.str();
  }

  redis::Key open(std::string_view name) { return store_.open(database(), name); }
  redis::Store& store() { return store_; }
  [[nodiscard]] bool has_written() const { return has_written_; }  // in run()

 private:
  [[nodiscard]] std::uint8_t database() const { return command_->request->database % redis::database_count; }

  const Command* command_;
  std::unique_ptr<storage::Engine> engine_ = storage::make_memory_engine();
  storage::Transaction txn_{*engine_};
  redis::State state_ = redis::load_state(*engine_);
  models::Pace pace_;
  redis::Store store_{txn_, &txn_, state_, pace_};
  bool has_written_ = false;
};

// A command that fills a hash has a value behind each name.
std::size_t step_of_names(const Command& command) {
  return command.has(flag::grows) && command.spec->name.starts_with('h') ? 2 : 1;
}

// A member that is added again gets a new cell, so it outlives a remove that has not seen that.
void note_members(const Command& command, const redis::Collection& members, Kind kind, const Value& value,
                  Edit& edit) {
  for (std::size_t at = 2; at < command.words.size(); at += step_of_names(command)) {
    const std::string_view name = command.words[at];
    const auto text = members.get(name);
    text ? edit.put(kind, name, Bytes::copy(*text)) : edit.remove(slot_of(value, kind, name));
  }
}

// Of a key that is there after the command, which has not replaced it.
void note_change(const Command& command, Scratch& scratch, redis::Key key, const Shape& before, Seen& seen,
                 Edit& edit) {
  const redis::Type type = key.record.type;
  const Kind kind = type == redis::Type::string ? Kind::string
                    : type == redis::Type::hash ? Kind::field
                                                : Kind::member;
  before.kind ? edit.remove_all_but(kind) : edit.remove_all();
  if (!command.has(flag::names | flag::counts)) return edit.expire(key.record.expiry.unix_ms);
  if (before.ends_ms != 0) edit.end_with(before.ends_ms);
  const auto count = [&](std::string_view name, std::string_view now) {
    const auto was = before.kind ? text_of(slot_of(seen.value, kind, name)) : std::nullopt;
    edit.add(kind, name, was ? was->view() : "0", now, seen.trusted_above);
    seen.counted = true;
  };
  if (kind == Kind::string && command.has(flag::counts)) count("", key.record.body.view());
  if (!command.has(flag::names)) return;
  const redis::Collection members(scratch.store(), std::move(key), type);
  command.has(flag::counts) ? count(command.words[2], members.get(command.words[2]).value_or("0"))
                            : note_members(command, members, kind, seen.value, edit);
}

// The value without what has expired, or nothing if nothing has. It stays a private copy unless a command
// writes to it, because another node may have extended the time to live.
std::optional<Value> without_expired(const Value& value, std::int64_t unix_ms, Author& author) {
  if (!has_expired(value, unix_ms)) return std::nullopt;
  Value rest = value;
  Edit edit(rest, author);
  edit.remove_expired();
  edit.apply();
  return rest;
}

// For a command that no rule of merging describes: the cells are made to show what the scratch copy holds.
void note_outcome(Scratch& scratch, redis::Key key, const Shape& before, const Value& value, Edit& edit) {
  const redis::Record record = key.record;
  const Kind kind = record.type == redis::Type::hash ? Kind::field : Kind::member;
  if (!key.exists || record.type == redis::Type::string) {
    edit.remove_all();
    if (key.exists) edit.put(Kind::string, "", record.body), edit.expire(record.expiry.unix_ms);
    return;
  }
  const bool stays = before.kind == kind;
  stays ? edit.remove_all_but(kind) : edit.remove_all();
  const bool keeps_expiry = record.expiry.unix_ms == (stays ? before.ends_ms : 0);
  if (!keeps_expiry) edit.expire(record.expiry.unix_ms);
  if (record.expiry.unix_ms != 0) edit.end_with(record.expiry.unix_ms);
  const redis::Collection members(scratch.store(), std::move(key), record.type);
  for_each_slot(value, kind, [&](std::string_view name, const Bytes& /*text*/) {
    if (stays && !members.get(name)) edit.remove(slot_of(value, kind, name));
    return stays;
  });
  redis::Page page;
  do {
    page = members.page(page.next);
    for (const redis::Item& item : page.items) {
      const auto was = stays ? text_of(slot_of(value, kind, item.name)) : std::nullopt;
      if (!was || was->view() != item.value) edit.put(kind, item.name, Bytes::copy(item.value));
    }
  } while (page.next != 0);
}

// Turns what a writing command did to the scratch copy of one key into cells.
void note_write(const Command& command, Scratch& scratch, std::string_view name, const Shape& before,
                std::optional<Value> unexpired, Seen& seen, Author& author) {
  const bool deletes = command.spec->name.starts_with("del") || command.spec->name == "unlink";
  const bool removes_members = command.has(flag::names) && !command.has(flag::grows);
  if (removes_members && (unexpired || !scratch.has_written())) {
    // They are removed also where they are hidden, and nothing else is.
    Edit edit(seen.value, author);
    const Kind kind = command.spec->name.starts_with('h') ? Kind::field : Kind::member;
    const std::set<std::string_view> members(command.words.begin() + 2, command.words.end());
    for (const std::string_view member : members) edit.remove(slot_of(seen.value, kind, member));
    if (edit.apply()) seen.changed = true;
    return;
  }
  if (!scratch.has_written() && !deletes && !command.has(flag::grows)) return;
  if (unexpired) {
    seen.value = *std::move(unexpired);
    seen.changed = true;
  }
  Edit edit(seen.value, author);
  redis::Key key = scratch.open(name);
  if (command.best_effort) {
    note_outcome(scratch, std::move(key), before, seen.value, edit);
  } else if (key.exists && !command.has(flag::assigns)) {
    note_change(command, scratch, std::move(key), before, seen, edit);
  } else {
    edit.remove_all();
    if (key.exists) edit.put(Kind::string, "", key.record.body);
    if (key.exists) edit.expire(key.record.expiry.unix_ms);
  }
  if (edit.apply()) seen.changed = true;
  if (seen.partial && edit.has_removed_all()) seen.lacks = true;
  if (seen.partial && shape_of(seen.value).ends_ms != 0) seen.lacks = true;
}

}  // namespace

Command parse(const redis::Request& request, bool best_effort) {
  Command command{&request};
  auto& words = command.words;
  if (request.kind == redis::Request::Kind::command) redis::unpack(request.words.view(), words);
  const redis::Spec* spec = words.empty() ? nullptr : redis::find_spec(words.front());
  if (spec == nullptr || !spec->takes(words.size()) || spec->has(flag::added)) return command;
  command.best_effort = redis::needs_log(*spec, words);
  if (command.best_effort && !best_effort) return command;
  command.spec = spec;
  std::int64_t first = spec->first_key;
  std::int64_t last = spec->last_key < 0 ? std::ssize(words) - 1 : spec->last_key;
  if (spec->name == "sintercard") {
    first = 2;
    last = 1 + std::clamp<std::int64_t>(redis::integer_of(words[1]).value_or(0), 0, std::ssize(words) - 2);
  }
  for (auto at = first; at != 0 && at <= last; at += std::max(spec->key_step, 1))
    command.keys.push_back(words[static_cast<std::size_t>(at)]);
  std::ranges::sort(command.keys);
  command.keys.erase(std::ranges::unique(command.keys).begin(), command.keys.end());
  return command;
}

void add_parts(const Command& command, std::optional<Parts>& to) {
  if (command.has(flag::lists) || command.best_effort) to.reset();
  if (!to || !command.has(flag::names)) return;
  for (std::size_t at = 2; at < command.words.size(); at += step_of_names(command))
    to->push_back(part_of(command.words[at]));
}

std::string execute(const Command& command, const redis::Batch& batch, std::span<Seen* const> keys,
                    Author& author) {
  if (command.spec == nullptr) return error_reply("ERR the command is malformed, or needs a log protocol");
  if (command.has(flag::names) && command.has(flag::grows) &&
      codec::encoded_size(keys.front()->value) >= largest_row)
    return error_reply("ERR under gossip a hash or a set has at most 8 MiB, with its tombstones");
  Scratch scratch(command);
  std::vector<Shape> before;
  std::vector<std::optional<Value>> unexpired;
  for (std::size_t i = 0; i < keys.size(); ++i) {
    unexpired.push_back(without_expired(keys[i]->value, batch.unix_ms, author));
    const Value& value = unexpired.back() ? *unexpired.back() : keys[i]->value;
    before.push_back(shape_at(value, batch.unix_ms));
    scratch.load(command.keys[i], value, before.back(), batch.unix_ms);
  }
  const std::uint64_t loaded = scratch.store().state.revision;
  std::string reply = scratch.run(batch);
  for (std::size_t i = 0; i < keys.size() && command.has(flag::writes) && !reply.starts_with('-'); ++i) {
    if (command.best_effort) {
      const redis::Key key = scratch.open(command.keys[i]);
      if (key.exists == before[i].kind.has_value() && key.record.revision <= loaded) continue;
    }
    note_write(command, scratch, command.keys[i], before[i], std::move(unexpired[i]), *keys[i], author);
  }
  return reply;
}

std::expected<Walk, std::string> walk_of(const Command& command) {
  Scratch scratch(command);
  const redis::Batch batch;
  if (std::string reply = scratch.run(batch); reply.starts_with('-'))
    return std::unexpected(std::move(reply));
  if (command.spec->name == "keys") return Walk{.pattern = command.words[1]};
  if (command.spec->name != "scan") return Walk();
  Rng unused(0);
  redis::Reply reply;
  redis::Call call{scratch.store(), batch, unused, reply, 0, 0, command.spec->name, command.words};
  const redis::Scan scan = call.scan_options(2).value();
  return Walk{call.cursor(1).value(), scan.count, scan.pattern, scan.type};
}

}  // namespace quorate::eventual
