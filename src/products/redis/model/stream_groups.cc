// The commands that manage consumer groups and their pending entries.
#include <algorithm>
#include <utility>

#include "redis/model/handlers.h"
#include "redis/model/stream.h"

namespace quorate::models::redis::handle {
namespace {

// The stream at the first word, if it has the group at the second.
std::optional<Stream> stream_with_group(Call& call) {
  auto stream = Stream::at(call, 1);
  if (!stream || stream->group(call.words[2])) return stream;
  call.fail("NOGROUP No such key '" + std::string(call.words[1]) + "' or consumer group '" +
            std::string(call.words[2]) + "'");
  return std::nullopt;
}

std::optional<std::int64_t> integer_or(Call& call, std::size_t at, std::string_view what) {
  const auto number = integer_of(call.words[at]);
  if (!number)
    call.fail("ERR Invalid " + std::string(what) + " argument for " +
              (call.name == "xclaim" ? "XCLAIM" : "XAUTOCLAIM"));
  return number;
}

struct Claim {
  std::int64_t least_idle = 0;
  std::int64_t delivered_ms = -1;
  std::int64_t deliveries = -1;
  bool force = false;
  bool only_ids = false;
  StreamId last{};
};

bool read_claim_options(Call& call, std::size_t from, Claim& claim) {
  for (std::size_t at = from; at < call.words.size(); ++at) {
    const std::string_view word = call.words[at];
    const bool more = at + 1 < call.words.size();
    if (is(word, "force") || is(word, "justid")) {
      (is(word, "force") ? claim.force : claim.only_ids) = true;
    } else if (more && (is(word, "idle") || is(word, "time"))) {
      const auto ms = integer_or(call, ++at, is(word, "idle") ? "IDLE option" : "TIME option");
      if (!ms) return false;
      claim.delivered_ms = is(word, "time") || *ms < 0 ? *ms : call.batch.unix_ms - *ms;
    } else if (more && is(word, "retrycount")) {
      const auto count = integer_or(call, ++at, "RETRYCOUNT option");
      if (!count) return false;
      claim.deliveries = *count;
    } else if (more && is(word, "lastid")) {
      const auto id = stream_id_at(call, ++at);
      if (!id) return false;
      claim.last = *id;
    } else {
      return call.fail("ERR Unrecognized XCLAIM option '" + std::string(word) + "'");
    }
  }
  return true;
}

enum class Claimed : std::uint8_t { no, yes, deleted };

// Gives one pending entry to the consumer at the third word, and writes it. One that has been deleted from
// the stream is pending no more.
Claimed claim_entry(Call& call, Stream& stream, const Claim& claim, StreamId id) {
  const std::string_view group = call.words[2];
  const std::int64_t now = call.batch.unix_ms;
  const auto fields = stream.fields(id);
  if (!fields) return stream.erase_pending(group, id) ? Claimed::deleted : Claimed::no;
  const auto was = stream.find_pending(group, id);
  if (was ? was->idle(now) < claim.least_idle : !claim.force) return Claimed::no;
  const std::uint64_t deliveries = (was ? was->deliveries : 1) + (claim.only_ids ? 0 : 1);
  stream.see_consumer(group, call.words[3], now);
  stream.put_pending(
      group, id,
      {std::string(call.words[3]), claim.delivered_ms < 0 ? now : std::min(claim.delivered_ms, now),
       claim.deliveries < 0 ? deliveries : static_cast<std::uint64_t>(claim.deliveries)});
  claim.only_ids ? call.reply.bulk(id.text()) : tell_stream_entry(call, id, fields);
  return Claimed::yes;
}

Stepwise<bool> tell_pending_summary(Call& call, Stream& stream) {
  const std::string_view group = call.words[2];
  const Ranks ranks = stream.all(Stream::pending(group));
  call.reply.array(4);
  call.reply.count(ranks.size());
  if (ranks.size() == 0) {
    call.reply.null(), call.reply.null(), call.reply.null_array();
    co_return true;
  }
  call.reply.bulk(StreamId::at_end_of(stream.tree.at(ranks.first).key).text());
  call.reply.bulk(StreamId::at_end_of(stream.tree.at(ranks.end - 1).key).text());
  const std::string prefix = Stream::consumers(group);
  const Ranks consumers = stream.all(prefix);
  const std::size_t begins = call.reply.text.size();
  std::size_t told = 0;
  TreeWalk walk(stream.tree, consumers.first, consumers.end);
  while (const Entry* entry = walk.next()) {
    co_await Pause(call.store.pace);
    const std::string name = entry->key.substr(prefix.size());
    const std::uint64_t owned = stream.all(Stream::owned(group, name)).size();
    if (owned == 0) continue;
    call.reply.array(2);
    call.reply.bulk(name);
    call.reply.bulk(std::to_string(owned));
    ++told;
  }
  call.reply.array_at(begins, told);
  co_return true;
}

// XGROUP CREATE and SETID.
bool place_group(Call& call, Stream& stream, bool creates, std::int64_t read) {
  const auto id = call.words[4] == "$" ? stream.head.last : stream_id_at(call, 4);
  if (!id) return false;
  if (creates && stream.group(call.words[3]))
    return call.fail("BUSYGROUP Consumer Group name already exists");
  stream.put_group(call.words[3], {*id, read});
  stream.save(creates ? "xgroup-create" : "xgroup-setid");
  call.reply.ok();
  return true;
}

Stepwise<bool> destroy_group(Call& call, Stream& stream) {
  const std::string_view group = call.words[3];
  const bool found = stream.tree.remove('g' + std::string(group));
  call.reply.count(found ? 1 : 0);
  if (!found) co_return true;
  const std::vector<std::string> prefixes{Stream::consumers(group), Stream::owned(group),
                                          Stream::pending(group)};
  for (const std::string& prefix : prefixes) co_await stream.erase(stream.all(prefix));
  stream.save("xgroup-destroy");
  co_return true;
}

Stepwise<bool> delete_consumer(Call& call, Stream& stream) {
  const std::string_view group = call.words[3];
  const Ranks owned = stream.all(Stream::owned(group, call.words[4]));
  call.reply.count(owned.size());
  for (std::uint64_t i = 0; i < owned.size(); ++i) {
    stream.erase_pending(group, StreamId::at_end_of(stream.tree.at(owned.first).key));
    co_await Pause(call.store.pace);
  }
  if (stream.tree.remove(Stream::consumers(group).append(call.words[4]))) stream.save("xgroup-delconsumer");
  co_return true;
}

bool no_such_group(Call& call) {
  return call.fail("NOGROUP No such consumer group '" + std::string(call.words[3]) + "' for key name '" +
                   std::string(call.words[2]) + "'");
}

void tell_group(Call& call, Stream& stream, std::string_view name, const Group& group) {
  Reply& reply = call.reply;
  reply.map(6);
  reply.bulk("name"), reply.bulk(name);
  reply.bulk("consumers"), reply.count(stream.all(Stream::consumers(name)).size());
  reply.bulk("pending"), reply.count(stream.all(Stream::pending(name)).size());
  reply.bulk("last-delivered-id"), reply.bulk(group.delivered.text());
  reply.bulk("entries-read"), group.read == -1 ? reply.null() : reply.integer(group.read);
  const bool counts = stream.head.added != 0 && group.read != -1 && !stream.has_gap_from(group.delivered);
  const std::int64_t read = counts ? group.read : stream.added_up_to(group.delivered);
  reply.bulk("lag"),
      read == -1 ? reply.null() : reply.count(stream.head.added - static_cast<std::uint64_t>(read));
}

void tell_stream(Call& call, Stream& stream) {
  Reply& reply = call.reply;
  const Ranks ranks = stream.all(Stream::entries);
  reply.map(10);
  reply.bulk("length"), reply.count(ranks.size());
  reply.bulk("radix-tree-keys"), reply.count(0);  // clients expect the fields, but there is no such tree
  reply.bulk("radix-tree-nodes"), reply.count(0);
  reply.bulk("last-generated-id"), reply.bulk(stream.head.last.text());
  reply.bulk("max-deleted-entry-id"), reply.bulk(stream.head.last_deleted.text());
  reply.bulk("entries-added"), reply.count(stream.head.added);
  reply.bulk("recorded-first-entry-id"), reply.bulk(stream.first_id().text());
  reply.bulk("groups"), reply.count(stream.all(Stream::groups).size());
  for (const bool first : {true, false}) {
    reply.bulk(first ? "first-entry" : "last-entry");
    if (ranks.size() == 0) {
      reply.null();
      continue;
    }
    const Entry entry = stream.tree.at(first ? ranks.first : ranks.end - 1);
    tell_stream_entry(call, StreamId::at_end_of(entry.key), entry.value);
  }
}

}  // namespace

Stepwise<bool> xack(Call& call) {
  auto stream = Stream::at(call, 1);
  if (!stream) co_return false;
  const std::size_t end = stream->group(call.words[2]) ? call.words.size() : 0;
  for (std::size_t i = 3; i < end; ++i) {
    if (!stream_id_at(call, i)) co_return false;
  }
  std::uint64_t erased = 0;
  for (std::size_t i = 3; i < end; ++i) {
    if (stream->erase_pending(call.words[2], *StreamId::of(call.words[i]))) ++erased;
    co_await Pause(call.store.pace);
  }
  if (erased != 0) stream->save("");
  call.reply.count(erased);
  co_return true;
}

Stepwise<bool> xclaim(Call& call) {
  auto stream = stream_with_group(call);
  const auto least_idle = stream ? integer_or(call, 4, "min-idle-time") : std::nullopt;
  if (!least_idle) co_return false;
  std::size_t end = 5;
  while (end < call.words.size() && StreamId::of(call.words[end])) ++end;
  Claim claim{*least_idle};
  if (!read_claim_options(call, end, claim)) co_return false;
  if (Group group = *stream->group(call.words[2]); claim.last > group.delivered) {
    group.delivered = claim.last;
    stream->put_group(call.words[2], group);
  }
  const std::size_t begins = call.reply.text.size();
  std::size_t told = 0;
  for (std::size_t i = 5; i < end && !call.too_large(); ++i) {
    if (claim_entry(call, *stream, claim, *StreamId::of(call.words[i])) == Claimed::yes) ++told;
    co_await Pause(call.store.pace);
  }
  call.reply.array_at(begins, told);
  stream->save("");
  co_return true;
}

Stepwise<bool> xautoclaim(Call& call) {
  const auto least_idle = integer_or(call, 4, "min-idle-time");
  const auto first = least_idle ? stream_bound_at(call, 5, false) : std::nullopt;
  if (!first) co_return false;
  Claim claim{*least_idle};
  std::int64_t count = 100;
  for (std::size_t at = 6; at < call.words.size(); ++at) {
    if (at + 1 < call.words.size() && is(call.words[at], "count")) {
      count = integer_of(call.words[++at]).value_or(0);
      if (count < 1 || count > INT64_MAX / 16) co_return call.fail("ERR COUNT must be > 0");
    } else if (is(call.words[at], "justid")) {
      claim.only_ids = true;
    } else {
      co_return call.fail(syntax_error);
    }
  }
  auto stream = stream_with_group(call);
  if (!stream) co_return false;
  const auto pending_from = [&](std::optional<StreamId> id) -> std::optional<StreamId> {
    const Ranks ranks = id ? stream->between(Stream::pending(call.words[2]), *id, StreamId::last()) : Ranks();
    if (ranks.size() == 0) return std::nullopt;
    return StreamId::at_end_of(stream->tree.at(ranks.first).key);
  };
  const std::size_t begins = call.reply.text.size();
  std::size_t told = 0;
  std::vector<StreamId> deleted;
  auto next = pending_from(first);
  for (std::int64_t looks = 10 * count; next && looks != 0 && count != 0 && !call.too_large(); --looks) {
    const Claimed claimed = claim_entry(call, *stream, claim, *next);
    if (claimed == Claimed::yes) ++told;
    if (claimed == Claimed::deleted) deleted.push_back(*next);
    if (claimed != Claimed::no) --count;
    next = pending_from(next->next());
    co_await Pause(call.store.pace);
  }
  Reply head;
  head.array(3);
  head.bulk(next.value_or(StreamId()).text());
  head.array(told);
  call.reply.text.insert(begins, head.text);
  call.reply.array(deleted.size());
  for (const StreamId& id : deleted) call.reply.bulk(id.text());
  if (told + deleted.size() != 0) stream->save("");
  co_return true;
}

Stepwise<bool> xpending(Call& call) {
  const Words words = call.words;
  if (words.size() == 3) {
    auto stream = stream_with_group(call);
    if (stream) co_await tell_pending_summary(call, *stream);
    co_return true;
  }
  if (words.size() < 6 || words.size() > 9) co_return call.fail(syntax_error);
  const std::size_t at = is(words[3], "idle") ? 5 : 3;
  const auto least_idle = at == 5 ? call.integer(4) : 0;
  if (!least_idle) co_return false;
  if (words.size() < at + 3) co_return call.fail(syntax_error);
  const auto count = call.integer(at + 2);
  const auto first = count ? stream_bound_at(call, at, false) : std::nullopt;
  const auto last = first ? stream_bound_at(call, at + 1, true) : std::nullopt;
  auto stream = last ? stream_with_group(call) : std::nullopt;
  if (!stream) co_return false;
  const std::string prefix =
      words.size() > at + 3 ? Stream::owned(words[2], words[at + 3]) : Stream::pending(words[2]);
  const Ranks ranks = stream->between(prefix, *first, *last);
  const std::size_t begins = call.reply.text.size();
  std::int64_t told = 0;
  for (std::uint64_t rank = ranks.first; rank < ranks.end && told < *count && !call.too_large(); ++rank) {
    co_await Pause(call.store.pace);
    const StreamId id = StreamId::at_end_of(stream->tree.at(rank).key);
    const Pending pending = stream->find_pending(words[2], id).value();
    if (pending.idle(call.batch.unix_ms) < *least_idle) continue;
    call.reply.array(4);
    call.reply.bulk(id.text());
    call.reply.bulk(pending.consumer);
    call.reply.integer(pending.idle(call.batch.unix_ms));
    call.reply.count(pending.deliveries);
    ++told;
  }
  call.reply.array_at(begins, static_cast<std::size_t>(told));
  co_return true;
}

Stepwise<bool> xgroup(Call& call) {
  const Words words = call.words;
  const bool creates = is(words[1], "create");
  const bool places = (creates || is(words[1], "setid")) && words.size() >= 5;
  const bool destroys = is(words[1], "destroy") && words.size() == 4;
  const bool adds = is(words[1], "createconsumer");
  bool known = places || destroys || ((adds || is(words[1], "delconsumer")) && words.size() == 5);
  bool makes_stream = false;
  std::int64_t read = -1;
  for (std::size_t at = 5; known && at < words.size(); ++at) {
    if (creates && is(words[at], "mkstream")) {
      makes_stream = true;
    } else if (at + 1 < words.size() && is(words[at], "entriesread")) {
      const auto given = call.integer(++at);
      if (!given) co_return false;
      if (*given < -1) co_return call.fail("ERR value for ENTRIESREAD must be positive or -1");
      read = *given;
    } else {
      known = false;
    }
  }
  if (!known) {
    call.no_subcommand("XGROUP CREATE, SETID, DESTROY, CREATECONSUMER and DELCONSUMER");
    co_return false;
  }
  if ((creates || adds) && call.full()) co_return call.fail(out_of_space);
  auto stream = Stream::at(call, 2);
  if (!stream) co_return false;
  if (!stream->exists() && !makes_stream) {
    co_return call.fail(
        "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the "
        "MKSTREAM option to create an empty stream automatically.");
  }
  if (destroys) co_return co_await destroy_group(call, *stream);
  if (!creates && !stream->group(words[3])) co_return no_such_group(call);
  if (places) co_return place_group(call, *stream, creates, read);
  if (!adds) co_return co_await delete_consumer(call, *stream);
  const bool fresh = stream->see_consumer(words[3], words[4], call.batch.unix_ms);
  if (fresh) stream->save("xgroup-createconsumer");
  call.reply.count(fresh ? 1 : 0);
  co_return true;
}

Stepwise<bool> xinfo(Call& call) {
  const Words words = call.words;
  const bool of_consumers = is(words[1], "consumers") && words.size() == 4;
  if (!of_consumers && (words.size() != 3 || (!is(words[1], "stream") && !is(words[1], "groups")))) {
    call.no_subcommand("XINFO STREAM without FULL, GROUPS and CONSUMERS");
    co_return false;
  }
  auto stream = Stream::at(call, 2);
  if (!stream) co_return false;
  if (!stream->exists()) co_return call.fail("ERR no such key");
  if (is(words[1], "stream")) {
    tell_stream(call, *stream);
    co_return true;
  }
  if (of_consumers && !stream->group(words[3])) co_return no_such_group(call);
  const std::string prefix = of_consumers ? Stream::consumers(words[3]) : std::string(Stream::groups);
  const Ranks ranks = stream->all(prefix);
  call.reply.array(ranks.size());
  for (std::uint64_t rank = ranks.first; rank < ranks.end && !call.too_large(); ++rank) {
    co_await Pause(call.store.pace);
    const Entry entry = stream->tree.at(rank);
    const std::string name = entry.key.substr(prefix.size());
    if (!of_consumers) {
      tell_group(call, *stream, name, Stream::group_in(entry.value));
      continue;
    }
    const auto seen_ms = static_cast<std::int64_t>(number_in(entry.value));
    call.reply.map(3);
    call.reply.bulk("name"), call.reply.bulk(name);
    call.reply.bulk("pending"), call.reply.count(stream->all(Stream::owned(words[3], name)).size());
    call.reply.bulk("idle"), call.reply.integer(std::max<std::int64_t>(call.batch.unix_ms - seen_ms, 0));
  }
  co_return true;
}

}  // namespace quorate::models::redis::handle
