// EVAL and SCRIPT: the stored scripts, and the commands that a running script calls.
#include <algorithm>
#include <utility>

#include "redis/model/handlers.h"
#include "redis/model/script_engine.h"
#include "redis/model/signals.h"
#include "redis/model/table.h"

namespace quorate::models::redis::handle {
namespace {

constexpr std::uint64_t scripts_id = 0;  // in the table `members`; no collection has it
constexpr std::size_t longest_script = 1U << 20U;
constexpr std::size_t writes_of_a_script = 128U << 20U;
constexpr std::string_view no_engine = "ERR this program was built without scripts";

// What the first line of a script declares, as in "#!lua flags=no-writes".
struct Shebang {
  bool given = false;
  bool no_writes = false;
  bool allow_oom = false;
};

// Takes that line off `source`, but for its end, so that lines keep their numbers.
bool take_shebang(Call& call, std::string_view& source, Shebang& shebang) {
  if (source.size() > longest_script) return call.fail("ERR a script may have at most 1 MiB");
  shebang.given = source.starts_with("#!");
  if (!shebang.given) return true;
  if (!source.contains('\n')) return call.fail("ERR Invalid script shebang");
  std::string_view line = source.substr(0, source.find('\n'));
  source.remove_prefix(line.size());
  const auto take = [](std::string_view& text, const char* separators) {
    const std::string_view first = text.substr(0, text.find_first_of(separators));
    text.remove_prefix(std::min(text.size(), text.find_first_not_of(separators, first.size())));
    return first;
  };
  if (const auto engine = take(line, " \t\r"); engine != "#!lua")
    return call.fail("ERR Unexpected engine in script shebang: " + std::string(engine));
  while (!line.empty()) {
    std::string_view option = take(line, " \t\r");
    if (!option.starts_with("flags="))
      return call.fail("ERR Unknown lua shebang option: " + std::string(option));
    for (option.remove_prefix(6); !option.empty();) {
      const std::string_view name = take(option, ",");
      if (name == "no-writes" || name == "allow-oom") {
        (name == "no-writes" ? shebang.no_writes : shebang.allow_oom) = true;
      } else if (name != "allow-stale" && name != "no-cluster" && name != "allow-cross-slot-keys") {
        return call.fail("ERR Unexpected flag in script shebang: " + std::string(name));
      }
    }
  }
  return true;
}

std::optional<std::string> stored_script(Call& call, std::string_view sha1) {
  return call.store.get(table::members, row_of(scripts_id, lower(sha1.substr(0, 41))));
}

void keep_script(Call& call, std::string_view sha1, std::string_view source) {
  if (!stored_script(call, sha1))
    call.store.put(table::members, row_of(scripts_id, sha1), std::nullopt, Bytes::copy(source));
}

// Executes the commands that one script calls.
class ScriptCommands {
 public:
  ScriptCommands(Call& outer, bool read_only, bool may_exceed_quota)
      : call_{outer.store, outer.batch, outer.rng, reply_, 0, outer.database},
        read_only_(read_only),
        may_exceed_quota_(may_exceed_quota) {}

  Stepwise<std::string> execute(Words words, bool resp3) {
    reply_ = Reply(resp3);
    call_.words = words;
    if (const Spec* spec = admit(words)) {
      call_.begin(*spec, words);
      if (spec->handler.stateless != nullptr) spec->handler.stateless(words, reply_);
      if (spec->handler.at_once != nullptr) spec->handler.at_once(call_);
      if (spec->handler.in_steps != nullptr) co_await spec->handler.in_steps(call_);
      call_.bound_reply(*spec, 0);
    }
    co_return std::move(reply_.text);
  }

 private:
  // Null: the reply is written.
  const Spec* admit(Words words) {
    const Spec* spec = find_spec(words[0]);
    if (is(words[0], "time") && words.size() == 1) {
      reply_.array(2);
      reply_.bulk(std::to_string(call_.batch.unix_ms / 1000));
      reply_.bulk(std::to_string(call_.batch.unix_ms % 1000 * 1000));
    } else if (is(words[0], "select") && words.size() == 2) {
      select();
    } else if (spec == nullptr || spec->has(flag::internal)) {
      reply_.error("ERR Unknown Redis command called from script");
    } else if (!spec->takes(words.size())) {
      reply_.error("ERR Wrong number of args calling Redis command from script");
    } else if (spec->has(flag::not_in_scripts)) {
      reply_.error("ERR This Redis command is not allowed from script");
    } else if (spec->has(flag::writes) && read_only_) {
      reply_.error("ERR Write commands are not allowed from read-only scripts.");
    } else if (spec->has(flag::grows) && !may_exceed_quota_ && call_.full()) {
      reply_.error(out_of_space);
    } else {
      // The quota never stops a script halfway.
      may_exceed_quota_ = may_exceed_quota_ || spec->has(flag::writes);
      return spec;
    }
    return nullptr;
  }

  void select() {
    const auto number = call_.integer(1);
    if (!number) return;
    if (*number < 0 || *number >= database_count) return reply_.error("ERR DB index is out of range");
    call_.database = static_cast<std::uint8_t>(*number);
    reply_.ok();
  }

  Reply reply_;
  Call call_;
  bool read_only_;
  bool may_exceed_quota_;
};

// Writes the reply, unless the script is only compiled and that succeeds. False: it does not compile.
// A script that reaches a limit is undone, because its author has not chosen the point at which it stops.
Stepwise<bool> run_script(Call& call, const ScriptInput& input, bool read_only, bool may_exceed_quota) {
  using Run = ScriptRun::State;
  Store& store = call.store;
  const auto run = store.scripts->start(input);
  ScriptCommands commands(call, read_only, may_exceed_quota);
  Savepoint savepoint(store);
  const std::size_t put_before = store.put_bytes;
  Run state = run->go_on(store.pace);
  for (; state == Run::paused || state == Run::calling; state = run->go_on(store.pace)) {
    if (state == Run::calling) {
      const std::uint64_t work_before = store.work;
      std::string reply = co_await commands.execute(run->command(), run->wants_resp3());
      run->answer(std::move(reply), store.work - work_before);
      if (store.put_bytes - put_before >= writes_of_a_script) break;
    }
    co_await Pause(store.pace);
  }
  if (state == Run::calling) {
    call.fail("ERR the script has written 128 MiB and was stopped. It has changed nothing");
  } else {
    call.reply.text += run->reply();
  }
  while (state != Run::ended && savepoint.undo_one()) co_await Pause(store.pace);
  co_return state != Run::not_compiled;
}

}  // namespace

// EVAL, EVALSHA and their read-only forms.
Stepwise<bool> eval(Call& call) {
  if (call.store.scripts == nullptr) co_return call.fail(no_engine);
  const bool by_name = call.name.starts_with("evalsha");
  const bool read_only = call.name.ends_with("_ro");
  constexpr std::string_view unknown = "NOSCRIPT No matching script. Please use EVAL.";
  if (by_name && call.words[1].size() != 40) co_return call.fail(unknown);
  const auto keys = call.integer(2);
  if (!keys) co_return false;
  if (*keys > std::ssize(call.words) - 3)
    co_return call.fail("ERR Number of keys can't be greater than number of args");
  if (*keys < 0) co_return call.fail("ERR Number of keys can't be negative");
  const std::string sha1 = by_name ? lower(call.words[1]) : call.store.scripts->sha1(call.words[1]);
  const auto stored = by_name ? stored_script(call, sha1) : std::nullopt;
  if (by_name && !stored) co_return call.fail(unknown);
  const Words rest = call.words.subspan(3);
  const auto key_count = static_cast<std::size_t>(*keys);
  ScriptInput input{sha1,
                    by_name ? std::string_view(*stored) : call.words[1],
                    rest.first(key_count),
                    rest.subspan(key_count),
                    call.reply.resp3,
                    call.rng.next()};
  Shebang shebang;
  if (!take_shebang(call, input.source, shebang)) co_return false;
  const bool full = call.full();
  if (shebang.given && !shebang.no_writes) {
    if (read_only) co_return call.fail("ERR Can not execute a script with write flag using *_ro command.");
    if (full && !shebang.allow_oom) co_return call.fail(out_of_space);
  }
  const bool compiled = co_await run_script(call, input, read_only || shebang.no_writes, shebang.allow_oom);
  if (compiled && !by_name && !read_only && !full) keep_script(call, sha1, call.words[1]);
  co_return true;
}

Stepwise<bool> script(Call& call) {
  if (call.store.scripts == nullptr) co_return call.fail(no_engine);
  const Words words = call.words;
  if (is(words[1], "load") && words.size() == 3) {
    const std::string sha1 = call.store.scripts->sha1(words[2]);
    if (call.full() && !stored_script(call, sha1)) co_return call.fail(out_of_space);
    ScriptInput input{.sha1 = sha1, .source = words[2], .compiles_only = true};
    Shebang shebang;
    if (!take_shebang(call, input.source, shebang)) co_return false;
    const bool compiled = co_await run_script(call, input, true, false);
    if (!compiled) co_return false;
    keep_script(call, sha1, words[2]);
    call.reply.bulk(sha1);
  } else if (is(words[1], "exists") && words.size() > 2) {
    call.reply.array(words.size() - 2);
    for (std::size_t i = 2; i < words.size(); ++i) {
      call.reply.count(stored_script(call, words[i]) ? 1 : 0);
      co_await Pause(call.store.pace);
    }
  } else if (is(words[1], "flush")) {
    if (words.size() > 3 || (words.size() == 3 && !is(words[2], "sync") && !is(words[2], "async")))
      co_return call.fail("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
    Page page;
    do {
      page = call.store.page(table::members, scripts_id, page.next, 128);
      for (const Item& item : page.items)
        call.store.erase(table::members, row_of(scripts_id, item.name), item.value);
      co_await Pause(call.store.pace);
    } while (page.next != 0);
    call.reply.ok();
  } else if (is(words[1], "kill") && words.size() == 2) {
    call.fail("NOTBUSY No scripts in execution right now.");  // it comes after any script in the log
  } else {
    call.no_subcommand("SCRIPT LOAD, EXISTS, FLUSH and KILL");
  }
  co_return true;
}

}  // namespace quorate::models::redis::handle
