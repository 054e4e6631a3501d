#include "redis/model/stream.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "core/codec.h"

namespace quorate::models::redis {
namespace {

std::optional<std::uint64_t> unsigned_of(std::string_view word) {
  std::uint64_t number = 0;
  const auto parsed = std::from_chars(word.data(), word.data() + word.size(), number);
  return parsed.ec == std::errc() && parsed.ptr == word.data() + word.size() ? std::optional(number)
                                                                             : std::nullopt;
}

std::string with_name(std::string prefix, std::string_view name) {
  pack(prefix, name);
  return prefix;
}

// As with a tree's nodes, bytes that do not decode stop the process.
template <class T>
T stream_part_in(std::string_view value) {
  return codec::decode<T>(Bytes::copy(value)).value();
}

}  // namespace

std::optional<StreamId> StreamId::of(std::string_view word, std::uint64_t usual_sequence) {
  const std::size_t dash = word.find('-');
  const auto first = unsigned_of(word.substr(0, dash));
  const auto second = dash == std::string_view::npos ? usual_sequence : unsigned_of(word.substr(dash + 1));
  return first && second ? std::optional(StreamId{*first, *second}) : std::nullopt;
}

StreamId StreamId::at_end_of(std::string_view key) {
  return {number_in(key.substr(key.size() - 16)), number_in(key.substr(key.size() - 8))};
}

std::optional<StreamId> StreamId::next() const {
  if (*this == last()) return std::nullopt;
  return StreamId{sequence == UINT64_MAX ? ms + 1 : ms, sequence + 1};
}

std::optional<StreamId> StreamId::previous() const {
  if (*this == StreamId()) return std::nullopt;
  return StreamId{sequence == 0 ? ms - 1 : ms, sequence - 1};
}

Stream::Stream(Store& store, Key key) : tree(store, std::move(key), Type::stream) {
  if (exists()) head = stream_part_in<StreamHead>(tree.find("h").value());
}

std::optional<Stream> Stream::at(Call& call, std::size_t word) {
  auto key = call.key(word, Type::stream);
  return key ? std::optional(Stream(call.store, std::move(*key))) : std::nullopt;
}

std::string Stream::consumers(std::string_view group) { return with_name("c", group); }
std::string Stream::pending(std::string_view group) { return with_name("p", group); }
std::string Stream::owned(std::string_view group) { return with_name("o", group); }
std::string Stream::owned(std::string_view group, std::string_view consumer) {
  return with_name(owned(group), consumer);
}
Group Stream::group_in(std::string_view value) { return stream_part_in<Group>(value); }
Pending Stream::pending_in(std::string_view value) { return stream_part_in<Pending>(value); }

Ranks Stream::all(std::string_view prefix) {
  std::string after(prefix);
  while (after.back() == '\xff') after.pop_back();  // the first letter is no such byte
  after.back() = static_cast<char>(static_cast<unsigned char>(after.back()) + 1);
  return {tree.rank_of(prefix), tree.rank_of(after)};
}

Ranks Stream::between(std::string_view prefix, StreamId first, StreamId last) {
  if (first > last) return {};
  return {tree.rank_of(std::string(prefix) + first.key()),
          tree.rank_of(std::string(prefix) + last.key() + '\0')};
}

StreamId Stream::first_id() {
  const Ranks ranks = all(entries);
  return ranks.size() == 0 ? StreamId() : StreamId::at_end_of(tree.at(ranks.first).key);
}

Stepwise<bool> Stream::erase(Ranks ranks) {
  for (std::uint64_t left = ranks.size(); left != 0;) {
    left -= tree.erase(ranks.first, left).size();
    co_await Pause(tree.store().pace);
  }
  co_return true;
}

std::optional<Group> Stream::group(std::string_view name) {
  const auto value = tree.find('g' + std::string(name));
  return value ? std::optional(group_in(*value)) : std::nullopt;
}

void Stream::put_group(std::string_view name, const Group& its) {
  tree.put('g' + std::string(name), codec::encode(its).view());
}

bool Stream::see_consumer(std::string_view group, std::string_view name, std::int64_t now_ms) {
  const std::uint64_t before = tree.size();
  tree.put(consumers(group).append(name), big_endian(static_cast<std::uint64_t>(now_ms)));
  return tree.size() != before;
}

std::optional<Pending> Stream::find_pending(std::string_view group, StreamId id) {
  const auto value = tree.find(pending(group) + id.key());
  return value ? std::optional(pending_in(*value)) : std::nullopt;
}

void Stream::put_pending(std::string_view group, StreamId id, const Pending& its) {
  if (const auto before = find_pending(group, id)) tree.remove(owned(group, before->consumer) + id.key());
  tree.put(pending(group) + id.key(), codec::encode(its).view());
  tree.put(owned(group, its.consumer) + id.key(), {});
}

bool Stream::erase_pending(std::string_view group, StreamId id) {
  const auto before = find_pending(group, id);
  return before && tree.remove(owned(group, before->consumer) + id.key()) &&
         tree.remove(pending(group) + id.key());
}

std::int64_t Stream::added_up_to(StreamId id) {
  const auto added = static_cast<std::int64_t>(head.added);
  const auto left = static_cast<std::int64_t>(length());
  if (added == 0 || id == head.last || (left == 0 && id < head.last)) return added;
  const StreamId first = first_id();
  if (id > head.last || id > first || (head.last_deleted != StreamId() && head.last_deleted >= first))
    return -1;
  return added - left + (id == first ? 1 : 0);
}

bool Stream::has_gap_from(StreamId id) {
  return head.last_deleted != StreamId() && length() != 0 && head.last_deleted >= std::max(id, first_id());
}

void Stream::save(std::string_view event) {
  const Bytes encoded = codec::encode(head);
  if (tree.find("h") != encoded.view()) tree.put("h", encoded.view());
  tree.store().event = event;
  tree.save(length());
}

std::optional<StreamId> stream_id_at(Call& call, std::size_t at) {
  const auto id = StreamId::of(call.words[at]);
  if (!id) call.fail(invalid_stream_id);
  return id;
}

std::optional<StreamId> stream_bound_at(Call& call, std::size_t at, bool upper) {
  const std::string_view word = call.words[at];
  if (word == "-" || word == "+") return word == "-" ? StreamId() : StreamId::last();
  const bool exclusive = word.starts_with('(');
  const auto id = StreamId::of(word.substr(exclusive ? 1 : 0), upper ? UINT64_MAX : 0);
  if (!id) call.fail(invalid_stream_id);
  if (!id || !exclusive) return id;
  const auto inner = upper ? id->previous() : id->next();
  if (!inner)
    call.fail(upper ? "ERR invalid end ID for the interval" : "ERR invalid start ID for the interval");
  return inner;
}

void tell_stream_entry(Call& call, StreamId id, std::optional<std::string_view> fields) {
  call.reply.array(2);
  call.reply.bulk(id.text());
  if (!fields) return call.reply.null_array();
  std::vector<std::string_view> words;
  unpack(*fields, words);
  call.reply.array(words.size());
  for (const std::string_view word : words) call.reply.bulk(word);
}

Stepwise<bool> tell_stream_entries(Call& call, Stream& stream, Ranks ranks, std::uint64_t most,
                                   bool backwards) {
  const std::uint64_t count = std::min(most, ranks.size());
  const std::uint64_t first = backwards ? ranks.end - count : ranks.first;
  call.reply.array(count);
  TreeWalk walk(stream.tree, first, first + count, backwards);
  while (const Entry* entry = walk.next()) {
    tell_stream_entry(call, StreamId::at_end_of(entry->key), entry->value);
    if (call.too_large()) co_return false;
    co_await Pause(call.store.pace);
  }
  co_return true;
}

}  // namespace quorate::models::redis
