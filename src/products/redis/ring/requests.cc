#include "redis/ring/requests.h"

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <utility>

#include "node/node.h"
#include "redis/model/call.h"

namespace quorate::eventual {
namespace {

using models::redis::Batch;
using models::redis::Reply;
using models::redis::Result;

constexpr std::size_t keys_of_a_batch = 128;  // beyond them no request is begun
constexpr std::size_t bytes_of_replies = 1U << 20U;
constexpr std::size_t most_operations = 16'384;

// Clients repeat a command after CLUSTERDOWN and TRYAGAIN by themselves, and not after other codes.
constexpr std::string_view too_few_answer =
    "-CLUSTERDOWN Too few nodes answer for this key. The command was not executed. QUORATE QUORUM 1 1 asks "
    "for "
    "fewer\r\n";
constexpr std::string_view too_few_stored =
    "-UNCERTAIN Fewer than W nodes have stored the write in time. It may still take effect\r\n";
constexpr std::string_view not_in_the_ring =
    "-CLUSTERDOWN This node is not in the ring. The command was not executed\r\n";
constexpr std::string_view overloaded = "-TRYAGAIN This node is overloaded. The command was not executed\r\n";

Result one_reply(std::string_view text) {
  return {Bytes::copy(text), {static_cast<std::uint32_t>(text.size())}};
}

std::string_view type_of(Kind kind) {
  return kind == Kind::string ? "string" : kind == Kind::field ? "hash" : "set";
}

}  // namespace

struct Requests::Keyed {
  // The commands of one request. A transaction is executed in one go at this node, and stored key by key.
  struct Span {
    std::size_t first = 0;
    std::size_t end = 0;
    bool is_transaction = false;
  };

  Batch batch;
  Answered done;
  std::deque<models::redis::Request> of_transactions{};  // commands refer to them
  std::vector<Command> commands{};
  std::vector<std::vector<std::size_t>> items{};  // of each command's keys
  std::vector<Span> spans{};
  std::vector<std::string> replies{};  // one for each span

  void add_transaction(const models::redis::Request& request) {
    for (std::string_view rest = request.words.view(); const auto words = models::redis::take_word(rest);) {
      of_transactions.push_back({{}, request.database, request.resp3, Bytes::copy(*words)});
      commands.push_back(parse(of_transactions.back(), true));
    }
  }

  template <class Test>
  [[nodiscard]] bool any_key(const Span& span, std::span<const Access> keys, Test test) const {
    for (std::size_t i = span.first; i < span.end; ++i) {
      const bool writes = commands[i].has(models::redis::flag::writes);
      if (std::ranges::any_of(items[i], [&](std::size_t item) { return test(keys[item], writes); }))
        return true;
    }
    return false;
  }

  void answer(std::span<const Access> keys) {
    std::string text;
    std::vector<std::uint32_t> ends;
    const auto is_unsure = [](const Access& key, bool writes) { return writes && !key.stored; };
    for (std::size_t i = 0; i < replies.size(); ++i) {
      const bool unsure = !replies[i].starts_with('-') && any_key(spans[i], keys, is_unsure);
      text += unsure ? too_few_stored : std::string_view(replies[i]);
      ends.push_back(static_cast<std::uint32_t>(text.size()));
    }
    done({Bytes::adopt(std::move(text)), std::move(ends)});
  }
};

// KEYS, SCAN, DBSIZE, RANDOMKEY and the flushes.
struct Requests::Walking {
  Batch batch;
  Answered done;
  Command command{};
  Walk walk{};
  Walker::Page page{};
  bool wraps = false;  // it began in the middle
  Reply names{};
  std::size_t found = 0;

  [[nodiscard]] bool is(std::string_view name) const { return command.spec->name == name; }

  // An error, or nothing.
  std::string_view note(std::span<const Access> keys) {
    std::int64_t steps = 32'000'000;
    for (const Access& access : keys) {
      const auto kind = shape_at(access.seen.value, batch.unix_ms).kind;
      const std::string_view name = std::string_view(access.key).substr(key_head_bytes);
      if (!kind || (walk.type && !models::redis::is(*walk.type, type_of(*kind))) ||
          !models::redis::matches(walk.pattern, name, steps) || (is("randomkey") && found != 0))
        continue;
      ++found;
      if (!is("dbsize")) names.bulk(name);
    }
    if (steps < 0) return "ERR the pattern takes too long on these names. Use a shorter one";
    return names.text.size() > models::redis::longest_reply ? models::redis::reply_too_large : "";
  }

  void answer(std::uint64_t next, std::string_view error) {
    Reply reply(command.request->resp3);
    if (!error.empty()) {
      reply.error(error);
      return done(one_reply(reply.text));
    }
    if (page.removes) reply.ok();
    if (is("dbsize")) reply.count(found);
    if (is("randomkey") && found == 0) reply.null();
    if (is("scan")) reply.array(2);
    if (is("scan")) reply.bulk(std::to_string(next % place_count));
    if (is("scan") || is("keys")) reply.array(found);
    done(one_reply(reply.text + names.text));
  }
};

void Requests::execute(Batch batch, Answered done) {
  if (!site_->serves()) {
    if (site_->charter.had(site_->self) || site_->round) return done(one_reply(not_in_the_ring));
    return waiting_.push_back({std::move(batch), std::move(done), site_->now() + site_->settings.time_out});
  }
  if (coordinator_->under_way() >= most_operations) return done(one_reply(overloaded));
  const bool full =
      site_->node.low_on_space() || (batch.quota != 0 && site_->store.reaches(batch.quota, site_->unix_ms()));
  batch.quota = full ? 1 : 0;
  const Quorum quorum{batch.r, batch.w, batch.n, batch.r == 0 && batch.w == 0 && site_->takes_fewer()};
  auto job = std::make_unique<Keyed>(Keyed{std::move(batch), std::move(done)});
  std::vector<Access> keys;
  std::map<std::string, std::size_t> places;
  for (const models::redis::Request& request : job->batch.requests) {
    if (keys.size() >= keys_of_a_batch) break;
    const bool best_effort = site_->settings.best_effort;
    const bool is_transaction = best_effort && request.kind == models::redis::Request::Kind::transaction;
    const std::size_t first = job->commands.size();
    Command single = parse(request, best_effort);
    if (single.has(models::redis::flag::walks)) break;
    is_transaction ? job->add_transaction(request) : job->commands.push_back(std::move(single));
    job->spans.push_back({first, job->commands.size(), is_transaction});
    for (const Command& command : std::span(job->commands).subspan(first)) {
      auto& items = job->items.emplace_back();
      for (const std::string_view name : command.keys) {
        const auto [at, fresh] = places.try_emplace(key_of(request.database, name), keys.size());
        if (fresh) keys.push_back({at->first, false, Parts()});
        add_parts(command, keys[at->second].parts);
        if (command.has(models::redis::flag::writes)) keys[at->second].writes = true;
        items.push_back(at->second);
      }
    }
  }
  if (job->spans.empty())
    return walk(std::make_unique<Walking>(Walking{std::move(job->batch), std::move(job->done)}));
  Coordinator::Step acting = [this, its = job.get()](std::span<Access> seen) { act(*its, seen); };
  coordinator_->run(std::move(keys), quorum, std::move(acting),
                    [job = std::move(job)](std::span<Access> seen) { job->answer(seen); });
}

void Requests::act(Keyed& job, std::span<Access> keys) {
  std::size_t bytes = 0;
  std::vector<Seen*> seen;
  const std::size_t counted = std::exchange(job.replies, {}).size();  // by a try with excerpts
  const auto lacks_answers = [](const Access& key, bool writes) {
    return !(writes ? key.writable : key.readable);
  };
  const auto grows = [](const Command& command) { return command.has(models::redis::flag::grows); };
  for (std::size_t i = 0; i < job.spans.size() && bytes < bytes_of_replies; ++i) {
    const Keyed::Span& span = job.spans[i];
    const auto commands = std::span(job.commands).subspan(span.first, span.end - span.first);
    if (i >= counted) ++site_->requests;
    Reply reply;
    if (job.any_key(span, keys, lacks_answers)) {
      reply.text = too_few_answer;
    } else if (span.is_transaction && job.batch.quota != 0 && std::ranges::any_of(commands, grows)) {
      reply.error("EXECABORT Transaction discarded because of: " + std::string(models::redis::out_of_space));
    } else {
      if (span.is_transaction) reply.array(commands.size());
      for (std::size_t at = span.first; at < span.end; ++at) {
        seen.clear();
        for (const std::size_t item : job.items[at]) seen.push_back(&keys[item].seen);
        ++job.batch.seed;
        const std::string text = eventual::execute(job.commands[at], job.batch, seen, site_->author());
        reply.text.size() <= models::redis::longest_reply
            ? void(reply.text += text)
            : reply.error("ERR the command was executed, but the replies have more than 64 MiB");
      }
    }
    bytes += job.replies.emplace_back(std::move(reply.text)).size();
  }
}

void Requests::walk(std::unique_ptr<Walking> job) {
  if (job->command.spec == nullptr) {
    ++site_->requests;
    job->command = parse(job->batch.requests.front());
    const auto asked = walk_of(job->command);
    if (!asked) return job->done(one_reply(asked.error()));
    job->walk = *asked;
    job->wraps = job->is("randomkey");
    job->page = {.from = job->wraps ? job->batch.seed % place_count : std::min(asked->cursor, place_count),
                 .quorum = {job->batch.r, job->batch.w, job->batch.n},
                 .removes = job->command.has(models::redis::flag::writes)};
    job->page.shapes_only = !job->page.removes;
    if (!job->is("flushall")) job->page.database = job->command.request->database;
  }
  job->page.rows = static_cast<std::uint32_t>(std::min<std::size_t>(job->walk.count, Walker::rows_of_a_page));
  job->walk.count -= job->page.rows;
  const Walker::Page page = job->page;
  walker_->read(
      page, [this, job = std::move(job)](std::span<Access> keys, std::optional<std::uint64_t> next) mutable {
        if (!next) return job->done(one_reply(job->page.removes ? too_few_stored : too_few_answer));
        const std::string_view error = job->note(keys);
        const bool at_end = *next == place_count && !std::exchange(job->wraps, false);
        if (!error.empty() || at_end || job->walk.count == 0 || (job->is("randomkey") && job->found != 0))
          return job->answer(*next, error);
        job->page.from = *next % place_count;
        walk(std::move(job));
      });
}

void Requests::tend() {
  for (std::size_t left = waiting_.size(); left != 0; --left) {
    if (!site_->serves() && site_->now() < waiting_.front().until) return;
    Waiting first = std::move(waiting_.front());
    waiting_.pop_front();
    site_->serves() ? execute(std::move(first.batch), std::move(first.done))
                    : first.done(one_reply(not_in_the_ring));
  }
}

}  // namespace quorate::eventual
