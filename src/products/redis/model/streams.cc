// The commands that add, read and remove the entries of streams.
#include <algorithm>
#include <utility>

#include "redis/model/blocking.h"
#include "redis/model/handlers.h"
#include "redis/model/stream.h"

namespace quorate::models::redis::handle {
namespace {

// Of XADD and XTRIM. Trimming is always exact: "~" only allows a LIMIT.
struct TrimOptions {
  std::optional<std::uint64_t> longest{};
  std::optional<StreamId> lowest{};
  std::optional<std::uint64_t> limit{};
  bool about = false;
  bool creates = true;
  std::size_t end = 2;  // the word after the options
};

bool read_trim_options(Call& call, TrimOptions& options) {
  const bool adds = call.name == "xadd";
  const Words words = call.words;
  for (std::size_t& at = options.end; at < words.size(); ++at) {
    const bool more = at + 1 < words.size();
    const bool by_length = is(words[at], "maxlen");
    if (more && (by_length || is(words[at], "minid"))) {
      if (options.longest || options.lowest)
        return call.fail("ERR syntax error, MAXLEN and MINID options at the same time are not compatible");
      ++at;
      if (at + 1 < words.size() && (words[at] == "~" || words[at] == "=")) options.about = words[at++] == "~";
      if (!by_length && !(options.lowest = stream_id_at(call, at))) return false;
      if (!by_length) continue;
      const auto length = call.integer(at);
      if (!length) return false;
      if (*length < 0) return call.fail("ERR The MAXLEN argument must be >= 0.");
      options.longest = *length;
    } else if (more && is(words[at], "limit")) {
      const auto limit = call.integer(++at);
      if (!limit) return false;
      if (*limit < 0) return call.fail("ERR The LIMIT argument must be >= 0.");
      options.limit = *limit;
    } else if (adds && is(words[at], "nomkstream")) {
      options.creates = false;
    } else if (adds) {
      break;
    } else {
      return call.fail(syntax_error);
    }
  }
  const bool trims = options.longest || options.lowest;
  if (!trims && options.limit.value_or(0) != 0)
    return call.fail("ERR syntax error, LIMIT cannot be used without specifying a trimming strategy");
  if (!trims && !adds) return call.fail("ERR syntax error, XTRIM must be called with a trimming strategy");
  if (options.limit && !options.about)
    return call.fail("ERR syntax error, LIMIT cannot be used without the special ~ option");
  return true;
}

Stepwise<std::uint64_t> trim(Stream& stream, const TrimOptions& options) {
  Ranks ranks = stream.all(Stream::entries);
  std::uint64_t count = options.longest ? ranks.size() - std::min(ranks.size(), *options.longest) : 0;
  if (options.lowest) count = stream.tree.rank_of('e' + options.lowest->key()) - ranks.first;
  if (options.limit.value_or(0) != 0) count = std::min(count, *options.limit);
  ranks.end = ranks.first + count;
  co_await stream.erase(ranks);
  if (count != 0) stream.save("xtrim");
  co_return count;
}

struct ReadOptions {
  std::uint64_t count = UINT64_MAX;
  std::optional<std::uint64_t> block_ms{};
  std::optional<std::string_view> group{};
  std::string_view consumer{};
  bool noack = false;
  std::size_t first_key = 0;
  std::size_t keys = 0;
};

bool read_read_options(Call& call, ReadOptions& options) {
  const bool grouped = call.name == "xreadgroup";
  const Words words = call.words;
  for (std::size_t at = 1; at < words.size() && options.first_key == 0; ++at) {
    const std::size_t rest = words.size() - at - 1;
    if (rest != 0 && is(words[at], "block")) {
      const auto ms = integer_of(words[++at]);
      if (!ms) return call.fail("ERR timeout is not an integer or out of range");
      if (*ms < 0) return call.fail("ERR timeout is negative");
      options.block_ms = *ms;
    } else if (rest != 0 && is(words[at], "count")) {
      const auto count = call.integer(++at);
      if (!count) return false;
      options.count = *count > 0 ? static_cast<std::uint64_t>(*count) : UINT64_MAX;
    } else if (rest != 0 && is(words[at], "streams")) {
      if (rest % 2 != 0)
        return call.fail(
            "ERR Unbalanced XREAD list of streams: for each stream key an ID or '$' must be specified.");
      options.first_key = at + 1;
      options.keys = rest / 2;
    } else if (rest >= 2 && is(words[at], "group")) {
      if (!grouped)
        return call.fail("ERR The GROUP option is only supported by XREADGROUP. You called XREAD instead.");
      options.group = words[++at];
      options.consumer = words[++at];
    } else if (is(words[at], "noack")) {
      if (!grouped)
        return call.fail("ERR The NOACK option is only supported by XREADGROUP. You called XREAD instead.");
      options.noack = true;
    } else {
      return call.fail(syntax_error);
    }
  }
  if (options.first_key == 0) return call.fail(syntax_error);
  return !grouped || options.group || call.fail("ERR Missing GROUP option for XREADGROUP");
}

// Checks one stream of a read, and gives the id after which it is read. For ">" the group knows that.
std::optional<StreamId> read_position(Call& call, const ReadOptions& options, std::size_t at) {
  auto stream = Stream::at(call, at);
  if (!stream) return std::nullopt;
  const std::string_view word = call.words[at + options.keys];
  if (options.group && !stream->group(*options.group)) {
    call.fail("NOGROUP No such key '" + std::string(call.words[at]) + "' or consumer group '" +
              std::string(*options.group) + "' in XREADGROUP with GROUP option");
  } else if (word == (options.group ? ">" : "$")) {
    return stream->head.last;
  } else if (word == "$") {
    call.fail(
        "ERR The $ ID is meaningless in the context of XREADGROUP: you want to read the history of this "
        "consumer "
        "by specifying a proper ID, or use the > ID to get new messages. The $ ID would just return an empty "
        "result set.");
  } else if (word == ">") {
    call.fail(
        "ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> "
        "option.");
  } else {
    return stream_id_at(call, at + options.keys);
  }
  return std::nullopt;
}

Ranks ranks_after(Stream& stream, std::string_view prefix, StreamId id) {
  const auto first = id.next();
  return first ? stream.between(prefix, *first, StreamId::last()) : Ranks();
}

// Hands the entries after the group's position to a consumer.
Stepwise<bool> deliver_new(Call& call, Stream& stream, const ReadOptions& options, std::uint64_t count) {
  Group group = *stream.group(*options.group);
  const std::size_t begins = call.reply.text.size();
  std::uint64_t told = 0;
  // A large reply ends early, so that no entry counts as delivered which the client does not get.
  for (; told < count && call.reply.text.size() - call.reply_begins < longest_reply / 4; ++told) {
    const Entry entry = stream.tree.at(ranks_after(stream, Stream::entries, group.delivered).first);
    const StreamId id = StreamId::at_end_of(entry.key);
    group.read = group.read != -1 && !stream.has_gap_from(id) && group.read != INT64_MAX
                     ? group.read + 1
                     : stream.added_up_to(id);
    group.delivered = id;
    tell_stream_entry(call, id, entry.value);
    if (!options.noack)
      stream.put_pending(*options.group, id, {std::string(options.consumer), call.batch.unix_ms, 1});
    co_await Pause(call.store.pace);
  }
  call.reply.array_at(begins, told);
  stream.put_group(*options.group, group);
  co_return true;
}

// Tells a consumer's pending entries once more.
Stepwise<bool> deliver_again(Call& call, Stream& stream, const ReadOptions& options, StreamId after) {
  const Ranks ranks = ranks_after(stream, Stream::owned(*options.group, options.consumer), after);
  const std::uint64_t count = std::min(options.count, ranks.size());
  call.reply.array(count);
  for (std::uint64_t i = 0; i < count && !call.too_large(); ++i) {
    const StreamId id = StreamId::at_end_of(stream.tree.at(ranks.first + i).key);
    const auto fields = stream.fields(id);
    tell_stream_entry(call, id, fields);
    if (fields) {
      const Pending was = stream.find_pending(*options.group, id).value();
      stream.put_pending(*options.group, id, {was.consumer, call.batch.unix_ms, was.deliveries + 1});
    }
    co_await Pause(call.store.pace);
  }
  co_return true;
}

// Writes the name of a stream and its entries. False: it has nothing to tell.
Stepwise<bool> read_one_stream(Call& call, const ReadOptions& options, std::size_t at, StreamId after) {
  Stream stream = Stream::at(call, at).value();
  const bool repeats = options.group && call.words[at + options.keys] != ">";
  if (options.group && !repeats) after = stream.group(*options.group)->delivered;
  const Ranks ranks = ranks_after(stream, Stream::entries, after);
  const bool tells = repeats || ranks.size() != 0;
  if (tells && !call.reply.resp3) call.reply.array(2);
  if (tells) call.reply.bulk(call.words[at]);
  if (!options.group) {
    if (tells) co_await tell_stream_entries(call, stream, ranks, options.count, false);
    co_return tells;
  }
  if (!tells) co_return false;
  const bool fresh = stream.see_consumer(*options.group, options.consumer, call.batch.unix_ms);
  if (repeats) co_await deliver_again(call, stream, options, after);
  if (!repeats) co_await deliver_new(call, stream, options, std::min(options.count, ranks.size()));
  stream.save(fresh ? "xgroup-createconsumer" : "");
  co_return true;
}

}  // namespace

Stepwise<bool> xadd(Call& call) {
  TrimOptions options;
  if (!read_trim_options(call, options)) co_return false;
  const Words rest = call.words.subspan(options.end);
  const std::string_view word = rest.empty() ? "*" : rest[0];
  const bool numbers = word.ends_with("-*");
  const auto given =
      word == "*" ? StreamId() : StreamId::of(numbers ? word.substr(0, word.size() - 2) : word);
  if (!given || (numbers && std::ranges::count(word, '-') != 1)) co_return call.fail(invalid_stream_id);
  if (rest.size() < 3 || rest.size() % 2 == 0) {
    call.reply.wrong_arity(call.name);
    co_return false;
  }
  if (!word.ends_with('*') && *given == StreamId())
    co_return call.fail("ERR The ID specified in XADD must be greater than 0-0");
  auto stream = Stream::at(call, 1);
  if (!stream) co_return false;
  if (!stream->exists() && !options.creates) {
    call.reply.null();
    co_return true;
  }
  const auto next = stream->head.last.next();
  if (!next)
    co_return call.fail("ERR The stream has exhausted the last possible ID, unable to add more items");
  StreamId id = *given;
  if (word == "*") id = std::max(*next, StreamId{static_cast<std::uint64_t>(call.batch.unix_ms), 0});
  if (numbers && id.ms == next->ms) id = *next;
  if (id < *next)
    co_return call.fail("ERR The ID specified in XADD is equal or smaller than the target stream top item");
  stream->tree.put('e' + id.key(), packed(rest.subspan(1)));
  stream->head.last = id;
  ++stream->head.added;
  stream->save("xadd");
  co_await trim(*stream, options);
  call.reply.bulk(id.text());
  co_return true;
}

Stepwise<bool> xtrim(Call& call) {
  TrimOptions options;
  auto stream = read_trim_options(call, options) ? Stream::at(call, 1) : std::nullopt;
  if (!stream) co_return false;
  const std::uint64_t count = co_await trim(*stream, options);
  call.reply.count(count);
  co_return true;
}

Stepwise<bool> xdel(Call& call) {
  auto stream = Stream::at(call, 1);
  if (!stream) co_return false;
  for (std::size_t i = 2; stream->exists() && i < call.words.size(); ++i) {
    if (!stream_id_at(call, i)) co_return false;
  }
  std::uint64_t erased = 0;
  for (std::size_t i = 2; stream->exists() && i < call.words.size(); ++i) {
    co_await Pause(call.store.pace);
    const StreamId id = *StreamId::of(call.words[i]);
    if (!stream->tree.remove('e' + id.key())) continue;
    stream->head.last_deleted = std::max(stream->head.last_deleted, id);
    ++erased;
  }
  if (erased != 0) stream->save("xdel");
  call.reply.count(erased);
  co_return true;
}

void xlen(Call& call) {
  if (const auto key = call.key(1, Type::stream)) call.reply.count(key->record.size);
}

Stepwise<bool> xrange(Call& call) {
  const bool backwards = call.name == "xrevrange";
  const auto first = stream_bound_at(call, backwards ? 3 : 2, false);
  const auto last = first ? stream_bound_at(call, backwards ? 2 : 3, true) : std::nullopt;
  if (!last) co_return false;
  std::uint64_t most = UINT64_MAX;
  for (std::size_t i = 4; i < call.words.size(); i += 2) {
    if (!is(call.words[i], "count") || i + 1 == call.words.size()) co_return call.fail(syntax_error);
    const auto count = call.integer(i + 1);
    if (!count) co_return false;
    most = static_cast<std::uint64_t>(std::max<std::int64_t>(*count, 0));
  }
  auto stream = Stream::at(call, 1);
  if (!stream) co_return false;
  if (most == 0 && stream->exists()) {
    call.reply.null_array();
    co_return true;
  }
  const Ranks ranks = stream->between(Stream::entries, *first, *last);
  co_return co_await tell_stream_entries(call, *stream, ranks, most, backwards);
}

// XREAD and XREADGROUP.
Stepwise<bool> xread(Call& call) {
  ReadOptions options;
  if (!read_read_options(call, options)) co_return false;
  std::vector<StreamId> positions;
  for (std::size_t i = 0; i < options.keys; ++i) {
    const auto position = read_position(call, options, options.first_key + i);
    if (!position) co_return false;
    positions.push_back(*position);
    co_await Pause(call.store.pace);
  }
  const std::size_t begins = call.reply.text.size();
  std::size_t told = 0;
  for (std::size_t i = 0; i < options.keys && !call.too_large(); ++i) {
    const bool tells = co_await read_one_stream(call, options, options.first_key + i, positions[i]);
    if (tells) ++told;
    co_await Pause(call.store.pace);
  }
  if (told != 0) {
    Reply head(call.reply.resp3);
    head.resp3 ? head.map(told) : head.array(told);
    call.reply.text.insert(begins, head.text);
    co_return true;
  }
  // Further attempts of XREAD must ask for what has come since the first one, and not for "$" again.
  std::string again;
  if (!options.group) {
    again = packed(call.words.first(options.first_key + options.keys));
    for (const StreamId& position : positions) pack(again, position.text());
  }
  options.block_ms ? block(call, *options.block_ms, std::move(again)) : call.reply.null_array();
  co_return true;
}

void xsetid(Call& call) {
  const auto id = stream_id_at(call, 2);
  if (!id) return;
  std::optional<std::int64_t> added;
  std::optional<StreamId> deleted;
  for (std::size_t i = 3; i < call.words.size(); i += 2) {
    const bool more = i + 1 < call.words.size();
    if (more && is(call.words[i], "entriesadded")) {
      if (!(added = call.integer(i + 1))) return;
      if (*added < 0) return call.reply.error("ERR entries_added must be positive");
    } else if (more && is(call.words[i], "maxdeletedid")) {
      if (!(deleted = stream_id_at(call, i + 1))) return;
      if (*id < *deleted)
        return call.reply.error(
            "ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id");
    } else {
      return call.reply.error(syntax_error);
    }
  }
  auto stream = Stream::at(call, 1);
  if (!stream) return;
  if (!stream->exists()) return call.reply.error("ERR no such key");
  if (ranks_after(*stream, Stream::entries, *id).size() != 0)
    return call.reply.error("ERR The ID specified in XSETID is smaller than the target stream top item");
  if (added && std::cmp_less(*added, stream->length()))
    return call.reply.error(
        "ERR The entries_added specified in XSETID is smaller than the target stream length");
  stream->head.last = *id;
  if (added) stream->head.added = static_cast<std::uint64_t>(*added);
  if (deleted && *deleted != StreamId()) stream->head.last_deleted = *deleted;
  stream->save("xsetid");
  call.reply.ok();
}

}  // namespace quorate::models::redis::handle
