// Strings as bitmaps. Bit 0 is the highest of the first byte.
#include <algorithm>
#include <bit>
#include <utility>

#include "redis/model/handlers.h"

namespace quorate::models::redis::handle {
namespace {

constexpr std::int64_t most_bits = std::int64_t{1} << 32U;
constexpr std::string_view bad_bit_offset = "ERR bit offset is not an integer or out of range";

unsigned bit_in(std::string_view bytes, std::uint64_t at) {
  return at / 8 < bytes.size() ? (static_cast<unsigned char>(bytes[at / 8]) >> (7 - at % 8)) & 1U : 0;
}

void put_bit(std::string& bytes, std::uint64_t at, unsigned bit) {
  if (bit_in(bytes, at) != bit) bytes[at / 8] = static_cast<char>(bytes[at / 8] ^ (0x80 >> (at % 8)));
}

// Makes room for so many bits.
bool extend_bitmap(Call& call, std::string& bytes, std::uint64_t bits) {
  const std::uint64_t size = (bits + 7) / 8;
  if (size <= bytes.size()) return true;
  if (size > call.batch.longest_string)
    return call.fail("ERR string exceeds maximum allowed size (max_request_bytes)");
  bytes.resize(size);
  return true;
}

void save_bitmap(Call& call, Key& key, std::string bytes) {
  key.record.body = Bytes::adopt(std::move(bytes));
  call.store.save(key);
}

// The bits from `first` up to but not including `end`.
struct BitRange {
  std::uint64_t first = 0;
  std::uint64_t end = 0;
};

// From the words "[start [end [BYTE|BIT]]]". An index in front of the string means its beginning.
std::optional<BitRange> bit_range(Call& call, std::size_t from, std::size_t bytes) {
  const std::size_t given = call.words.size() - from;
  const bool in_bits = given == 3 && is(call.words.back(), "bit");
  const auto start = given > 0 ? call.integer(from) : 0;
  const auto stop = start && given > 1 ? call.integer(from + 1) : -1;
  if (!start || !stop) return std::nullopt;
  if (given == 3 && !in_bits && !is(call.words.back(), "byte")) return call.fail(syntax_error), std::nullopt;
  const auto size = static_cast<std::int64_t>(in_bits ? 8 * bytes : bytes);
  const auto placed = [size](std::int64_t index) {
    return index < 0 ? std::max<std::int64_t>(index + size, 0) : index;
  };
  const std::int64_t last = std::min(placed(*stop), size - 1);
  if (placed(*start) > last || (call.name == "bitcount" && *start < 0 && *start > *stop)) return BitRange();
  const std::uint64_t unit = in_bits ? 1 : 8;
  return BitRange{unit * static_cast<std::uint64_t>(placed(*start)),
                  unit * static_cast<std::uint64_t>(last + 1)};
}

struct BitField {
  enum class Does : std::uint8_t { get, set, add };
  Does does = Does::get;
  bool is_signed = false;
  unsigned width = 0;
  std::uint64_t offset = 0;
  std::int64_t operand = 0;
  char overflow = 'w';  // the first letter of WRAP, SAT or FAIL
};

bool read_bit_field(Call& call, std::size_t at, BitField& field) {
  const std::string_view type = call.words[at];
  field.is_signed = type.starts_with('i');
  const std::int64_t width =
      field.is_signed || type.starts_with('u') ? integer_of(type.substr(1)).value_or(0) : 0;
  if (width < 1 || width > (field.is_signed ? 64 : 63))
    return call.fail(
        "ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.");
  field.width = static_cast<unsigned>(width);
  const bool counts_fields = call.words[at + 1].starts_with('#');
  const std::int64_t unit = counts_fields ? width : 1;
  const std::int64_t offset = integer_of(call.words[at + 1].substr(counts_fields ? 1 : 0)).value_or(-1);
  if (offset < 0 || offset >= most_bits || offset * unit >= most_bits) return call.fail(bad_bit_offset);
  field.offset = static_cast<std::uint64_t>(offset * unit);
  const auto operand = field.does == BitField::Does::get ? 0 : call.integer(at + 2);
  field.operand = operand.value_or(0);
  return operand.has_value();
}

bool read_bit_fields(Call& call, std::vector<BitField>& fields) {
  char overflow = 'w';
  for (std::size_t at = 2; at < call.words.size();) {
    const std::string_view word = call.words[at++];
    const std::size_t rest = call.words.size() - at;
    if (rest >= 1 && is(word, "overflow")) {
      const std::string how = lower(call.words[at++].substr(0, 5));
      if (how != "wrap" && how != "sat" && how != "fail")
        return call.fail("ERR Invalid OVERFLOW type specified");
      overflow = how.front();
      continue;
    }
    const bool gets = is(word, "get");
    if (rest < (gets ? 2U : 3U) || (!gets && !is(word, "set") && !is(word, "incrby")))
      return call.fail(syntax_error);
    BitField& field = fields.emplace_back();
    field.does = gets ? BitField::Does::get : is(word, "set") ? BitField::Does::set : BitField::Does::add;
    field.overflow = overflow;
    if (!read_bit_field(call, at, field)) return false;
    at += gets ? 2 : 3;
  }
  return true;
}

// Writes the reply of one field. True: its bits have changed.
bool apply_bit_field(Call& call, const BitField& field, std::string& bytes) {
  __extension__ using Wide = __int128;
  const Wide span = Wide{1} << field.width;
  const Wide lowest = field.is_signed ? -span / 2 : 0;
  const auto wrapped = [&](Wide number) { return ((number - lowest) & (span - 1)) + lowest; };
  Wide before = 0;
  for (unsigned i = 0; i < field.width; ++i) before = 2 * before + bit_in(bytes, field.offset + i);
  before = wrapped(before);
  Wide after = field.does == BitField::Does::set ? field.operand : before + field.operand;
  if (field.does == BitField::Does::set && !field.is_signed)
    after = static_cast<std::uint64_t>(field.operand);
  if (after != wrapped(after) && field.overflow == 'f') return call.reply.null(), false;
  after = field.overflow == 's' ? std::clamp(after, lowest, lowest + span - 1) : wrapped(after);
  call.reply.integer(static_cast<std::int64_t>(field.does == BitField::Does::add ? after : before));
  for (unsigned i = 0; after != before && i < field.width; ++i)
    put_bit(bytes, field.offset + i, static_cast<unsigned>(after >> (field.width - 1 - i)) & 1U);
  return after != before;
}

}  // namespace

// GETBIT and SETBIT.
void bit(Call& call) {
  const std::int64_t offset = integer_of(call.words[2]).value_or(-1);
  if (offset < 0 || offset >= most_bits) return call.reply.error(bad_bit_offset);
  const bool sets = call.name == "setbit";
  if (sets && call.words[3] != "0" && call.words[3] != "1")
    return call.reply.error("ERR bit is not an integer or out of range");
  auto key = call.key(1, Type::string);
  if (!key) return;
  const auto at = static_cast<std::uint64_t>(offset);
  const unsigned before = bit_in(key->record.body.view(), at);
  if (sets) {
    std::string bytes = key->record.body.str();
    if (!extend_bitmap(call, bytes, at + 1)) return;
    put_bit(bytes, at, call.words[3] == "1" ? 1 : 0);
    if (bytes != key->record.body.view()) save_bitmap(call, *key, std::move(bytes));
  }
  call.reply.count(before);
}

void bitcount(Call& call) {
  const auto key = call.key(1, Type::string);
  if (!key) return;
  if (!key->exists) return call.reply.count(0);
  if (call.words.size() == 3 || call.words.size() > 5) return call.reply.error(syntax_error);
  const std::string_view bytes = key->record.body.view();
  const auto range = bit_range(call, 2, bytes.size());
  if (!range) return;
  std::uint64_t count = 0;
  for (std::uint64_t at = range->first; at < range->end;) {
    const bool whole = at % 8 == 0 && at + 8 <= range->end;
    count += whole ? static_cast<unsigned>(std::popcount(static_cast<unsigned char>(bytes[at / 8])))
                   : bit_in(bytes, at);
    at += whole ? 8 : 1;
  }
  call.reply.count(count);
}

void bitpos(Call& call) {
  const auto wanted = call.integer(2);
  if (!wanted) return;
  if (*wanted != 0 && *wanted != 1) return call.reply.error("ERR The bit argument must be 1 or 0.");
  const auto key = call.key(1, Type::string);
  if (!key) return;
  if (!key->exists) return call.reply.integer(-*wanted);
  if (call.words.size() > 6) return call.reply.error(syntax_error);
  const std::string_view bytes = key->record.body.view();
  const auto range = bit_range(call, 3, bytes.size());
  if (!range) return;
  for (std::uint64_t at = range->first; at < range->end; ++at) {
    if (bit_in(bytes, at) == *wanted) return call.reply.count(at);
    if (bytes[at / 8] == (*wanted == 0 ? '\xff' : '\0')) at |= 7U;
  }
  // Without an end, the string goes on with zeroes.
  *wanted == 0 && call.words.size() < 5 && range->end != 0 ? call.reply.count(range->end)
                                                           : call.reply.integer(-1);
}

Stepwise<bool> bitop(Call& call) {
  const std::string operation = lower(call.words[1].substr(0, 4));
  if (operation != "and" && operation != "or" && operation != "xor" && operation != "not")
    co_return call.fail(syntax_error);
  if (operation == "not" && call.words.size() != 4)
    co_return call.fail("ERR BITOP NOT must be called with a single source key.");
  std::string result;
  for (std::size_t at = 3; at < call.words.size(); ++at) {
    const auto key = call.key(at, Type::string);
    if (!key) co_return false;
    const std::string_view bytes = key->record.body.view();
    const char does = at == 3 && operation != "not" ? 'o' : operation.front();
    result.resize(std::max(result.size(), bytes.size()));
    for (std::size_t i = 0; i < result.size(); ++i) {
      const char other = i < bytes.size() ? bytes[i] : '\0';
      result[i] = static_cast<char>(does == 'a'   ? result[i] & other
                                    : does == 'o' ? result[i] | other
                                    : does == 'x' ? result[i] ^ other
                                                  : ~other);
    }
    call.store.spend(Pace::of_a_row(result.size()));
    co_await Pause(call.store.pace);
  }
  call.reply.count(result.size());
  Key key = call.key(2);
  key.record = Record();
  call.store.event = "set";
  result.empty() ? call.store.remove(key) : save_bitmap(call, key, std::move(result));
  co_return true;
}

Stepwise<bool> bitfield(Call& call) {
  std::vector<BitField> fields;
  if (!read_bit_fields(call, fields)) co_return false;
  std::uint64_t written_bits = 0;
  for (const BitField& field : fields) {
    if (field.does != BitField::Does::get) written_bits = std::max(written_bits, field.offset + field.width);
  }
  if (written_bits != 0 && call.name == "bitfield_ro")
    co_return call.fail("ERR BITFIELD_RO only supports the GET subcommand");
  auto key = call.key(1, Type::string);
  if (!key) co_return false;
  std::string bytes = key->record.body.str();
  if (!extend_bitmap(call, bytes, written_bits)) co_return false;
  bool changed = bytes.size() != key->record.body.size();
  call.reply.array(fields.size());
  for (const BitField& field : fields) {
    if (apply_bit_field(call, field, bytes)) changed = true;
    call.store.spend(1);
    co_await Pause(call.store.pace);
  }
  if (changed) save_bitmap(call, *key, std::move(bytes));
  co_return true;
}

}  // namespace quorate::models::redis::handle
