// The wire and disk form of described structs (BOOST_DESCRIBE_STRUCT). One description gives the encoding,
// the decoding, and the JSON of traces.
//
//   unsigned, enum, Id     LEB128 varint                    signed, Duration   zigzag varint
//   bool                   one byte, 0 or 1                 double             IEEE 754, little endian
//   Bytes, string          varint length, bytes             vector             varint count, elements
//   optional               one byte, then the value         map                as a vector of pairs, by key
//   struct                 varint length, fields in order   variant            varint index, alternative
//
// A decoder skips the bytes of a struct behind the last field it knows, and leaves a field at its default
// when the struct ends before it: fields may be added at the end, never removed or reordered. Decoding is
// total: any input gives a value or an Error, allocates at most in proportion to the input, and Bytes fields
// share the input's buffer.
#pragma once

#include <algorithm>
#include <bit>
#include <cstring>
#include <expected>
#include <map>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include <boost/describe.hpp>
#include <boost/mp11.hpp>

#include "core/bytes.h"
#include "core/ids.h"
#include "core/time.h"

namespace quorate::codec {

enum class Error : std::uint8_t { truncated, overflow, bad_tag, bad_value, trailing };

constexpr const char* to_string(Error error) {
  switch (error) {
    case Error::truncated: return "input ends within a value";
    case Error::overflow: return "number too large for its field";
    case Error::bad_tag: return "unknown alternative";
    case Error::bad_value: return "value out of its range";
    case Error::trailing: return "bytes behind the value";
  }
  return "?";
}

namespace detail {

template <class T>
concept Described = boost::describe::has_describe_members<T>::value;
template <class T>
struct IsId : std::false_type {};
template <class T>
struct IsId<Id<T>> : std::true_type {};
template <class T>
struct IsId<Ordinal<T>> : std::true_type {};
template <class T>
struct IsVector : std::false_type {};
template <class T>
struct IsVector<std::vector<T>> : std::true_type {};
template <class T>
struct IsOptional : std::false_type {};
template <class T>
struct IsOptional<std::optional<T>> : std::true_type {};
template <class T>
struct IsVariant : std::false_type {};
template <class... T>
struct IsVariant<std::variant<T...>> : std::true_type {};
template <class T>
struct IsMap : std::false_type {};
template <class K, class V>
struct IsMap<std::map<K, V>> : std::true_type {};
template <class T>
inline constexpr bool is_text = std::is_same_v<T, Bytes> || std::is_same_v<T, std::string>;

template <class T>
concept NamesItself = requires {  // by a static member; a field that is called `name` is a field
  requires std::is_same_v<decltype(&T::name), const char* const*>;
};

template <class V>
using Alternatives = std::make_index_sequence<std::variant_size_v<V>>;
template <class T>
using Fields = boost::describe::describe_members<T, boost::describe::mod_public>;
template <class F, template <class...> class List, class... Field>
constexpr void for_each_of(F& f, List<Field...> /*fields*/) {
  (f(Field()), ...);
}
// Each field costs the compiler a function. The codec itself expands the list of fields in place.
template <class T, class F>
constexpr void for_each_field(F&& f) {
  for_each_of(f, Fields<T>());
}

constexpr std::size_t varint_size(std::uint64_t v) {
  return (static_cast<std::size_t>(std::bit_width(v | 1U)) + 6U) / 7U;
}
constexpr std::uint64_t zigzag(std::int64_t v) {
  return (static_cast<std::uint64_t>(v) << 1U) ^ static_cast<std::uint64_t>(v >> 63);
}
constexpr std::int64_t unzigzag(std::uint64_t v) {
  return static_cast<std::int64_t>(v >> 1U) ^ -static_cast<std::int64_t>(v & 1U);
}

template <class T>
std::size_t wire_size(const T& value);

template <class T, template <class...> class List, class... Field>
std::size_t fields_size([[maybe_unused]] const T& value, List<Field...> /*fields*/) {
  return (std::size_t{0} + ... + wire_size(value.*Field::pointer));
}

template <class V, std::size_t... I>
std::size_t alternative_size(const V& value, std::index_sequence<I...> /*all*/) {
  const std::size_t held = value.index();
  return (varint_size(held) + ... + (held == I ? wire_size(std::get<I>(value)) : 0));
}

template <class T>
std::size_t wire_size(const T& value) {
  if constexpr (std::is_same_v<T, bool>) {
    return 1;
  } else if constexpr (std::is_enum_v<T>) {
    return varint_size(static_cast<std::uint64_t>(value));
  } else if constexpr (IsId<T>::value) {
    return varint_size(value.value);
  } else if constexpr (std::is_same_v<T, Duration>) {
    return varint_size(zigzag(value.count()));
  } else if constexpr (std::is_floating_point_v<T>) {
    return 8;
  } else if constexpr (std::is_unsigned_v<T>) {
    return varint_size(value);
  } else if constexpr (std::is_signed_v<T>) {
    return varint_size(zigzag(value));
  } else if constexpr (is_text<T>) {
    return varint_size(value.size()) + value.size();
  } else if constexpr (IsVector<T>::value) {
    std::size_t total = varint_size(value.size());
    for (const auto& element : value) total += wire_size(element);
    return total;
  } else if constexpr (IsMap<T>::value) {
    std::size_t total = varint_size(value.size());
    for (const auto& [key, mapped] : value) total += wire_size(key) + wire_size(mapped);
    return total;
  } else if constexpr (IsOptional<T>::value) {
    return 1 + (value ? wire_size(*value) : 0);
  } else if constexpr (IsVariant<T>::value) {
    return alternative_size(value, Alternatives<T>());
  } else {
    static_assert(Described<T>, "describe the struct with BOOST_DESCRIBE_STRUCT");
    const std::size_t body = fields_size(value, Fields<T>());
    return varint_size(body) + body;
  }
}

// Fills a buffer from its end to its beginning: when a length is due, what it measures is written.
class Writer {
 public:
  explicit Writer(char* end) : at_(end) {}
  void varint(std::uint64_t v) {
    if (v >= 0x80U) return long_varint(v);
    *--at_ = static_cast<char>(v);
  }
  void raw(const char* data, std::size_t n);
  void text(const char* data, std::size_t n);  // with its length
  [[nodiscard]] const char* at() const { return at_; }

 private:
  void long_varint(std::uint64_t v);

  char* at_;
};

template <class T>
void write(Writer& out, const T& value);

template <class T, template <class...> class List, class... Field>
void write_fields([[maybe_unused]] Writer& out, [[maybe_unused]] const T& value, List<Field...> /*fields*/) {
  (write(out, value.*Field::pointer), ...);
}

template <class V, std::size_t... I>
void write_alternative(Writer& out, const V& value, std::index_sequence<I...> /*all*/) {
  const std::size_t held = value.index();
  ((held == I ? write(out, std::get<I>(value)) : void()), ...);
  out.varint(held);
}

template <class T>
void write(Writer& out, const T& value) {
  if constexpr (std::is_same_v<T, bool>) {
    out.varint(value ? 1 : 0);
  } else if constexpr (std::is_enum_v<T>) {
    out.varint(static_cast<std::uint64_t>(value));
  } else if constexpr (IsId<T>::value) {
    out.varint(value.value);
  } else if constexpr (std::is_same_v<T, Duration>) {
    out.varint(zigzag(value.count()));
  } else if constexpr (std::is_floating_point_v<T>) {
    const auto bits = std::bit_cast<std::uint64_t>(static_cast<double>(value));
    char raw[8];
    for (unsigned i = 0; i < 8; ++i) raw[i] = static_cast<char>(bits >> (8 * i));
    out.raw(raw, 8);
  } else if constexpr (std::is_unsigned_v<T>) {
    out.varint(value);
  } else if constexpr (std::is_signed_v<T>) {
    out.varint(zigzag(value));
  } else if constexpr (is_text<T>) {
    out.text(value.data(), value.size());
  } else if constexpr (IsVector<T>::value) {
    for (std::size_t i = value.size(); i > 0; --i) write(out, value[i - 1]);
    out.varint(value.size());
  } else if constexpr (IsMap<T>::value) {
    for (auto pair = value.rbegin(); pair != value.rend(); ++pair) {
      write(out, pair->second);
      write(out, pair->first);
    }
    out.varint(value.size());
  } else if constexpr (IsOptional<T>::value) {
    if (value) write(out, *value);
    out.varint(value ? 1 : 0);
  } else if constexpr (IsVariant<T>::value) {
    write_alternative(out, value, Alternatives<T>());
  } else {
    const char* const end = out.at();
    write_fields(out, value, boost::mp11::mp_reverse<Fields<T>>());
    out.varint(static_cast<std::size_t>(end - out.at()));
  }
}

class Reader {
 public:
  explicit Reader(const Bytes& input)
      : input_(&input), at_(input.data()), end_(input.data() + input.size()) {}

  [[nodiscard]] bool ok() const { return !error_; }
  [[nodiscard]] std::optional<Error> error() const { return error_; }
  void fail(Error error) {
    if (!error_) error_ = error;
  }
  [[nodiscard]] std::size_t left() const { return static_cast<std::size_t>(end_ - at_); }

  std::uint64_t varint() {
    if (at_ != end_ && static_cast<unsigned char>(*at_) < 0x80U)  // most of them
      return static_cast<unsigned char>(*at_++);
    return long_varint();
  }
  Bytes bytes(std::size_t n);
  std::string_view view(std::size_t n);
  // A length, and so many bytes.
  void text(Bytes& into);
  void text(std::string& into);
  // Whether a list of so many elements may be made. An element of one byte can take hundreds in memory.
  bool affords(std::uint64_t count, std::size_t each);
  // Confines reading to the next n bytes; returns the outer end, for leave().
  const char* enter(std::size_t n) {
    const char* const outer = end_;
    if (n > left()) {
      fail(Error::truncated);
    } else {
      end_ = at_ + n;
    }
    return outer;
  }
  void leave(const char* outer) {
    if (ok()) at_ = end_;
    end_ = outer;
  }

 private:
  std::uint64_t long_varint();

  const Bytes* input_;
  const char* at_;
  const char* end_;
  std::uint64_t listed_ = 0;  // bytes of memory
  std::optional<Error> error_;
};

template <class T>
void read(Reader& in, T& value);

template <class T, template <class...> class List, class... Field>
void read_fields([[maybe_unused]] Reader& in, [[maybe_unused]] T& value, List<Field...> /*fields*/) {
  ((in.left() != 0 ? read(in, value.*Field::pointer) : void()), ...);
}

template <class V, std::size_t... I>
void read_alternative(Reader& in, V& value, std::index_sequence<I...> /*all*/) {
  const std::uint64_t tag = in.varint();
  if (tag >= sizeof...(I)) return in.fail(Error::bad_tag);
  ((tag == I ? read(in, value.template emplace<I>()) : void()), ...);
}

template <class T>
void read(Reader& in, T& value) {
  if (!in.ok()) return;
  if constexpr (std::is_same_v<T, bool>) {
    const auto v = in.varint();
    if (v > 1) return in.fail(Error::bad_value);
    value = v == 1;
  } else if constexpr (std::is_enum_v<T>) {
    // A range check of the enumerators is the reader's business where it matters; the width is checked here.
    const auto v = in.varint();
    if (v > std::numeric_limits<std::underlying_type_t<T>>::max()) return in.fail(Error::overflow);
    value = static_cast<T>(v);
  } else if constexpr (IsId<T>::value) {
    value = T(in.varint());
  } else if constexpr (std::is_same_v<T, Duration>) {
    value = Duration(unzigzag(in.varint()));
  } else if constexpr (std::is_floating_point_v<T>) {
    const auto raw = in.view(8);
    if (!in.ok()) return;
    std::uint64_t bits = 0;
    for (unsigned i = 0; i < 8; ++i)
      bits |= static_cast<std::uint64_t>(static_cast<unsigned char>(raw[i])) << (8 * i);
    value = static_cast<T>(std::bit_cast<double>(bits));
  } else if constexpr (std::is_unsigned_v<T>) {
    const auto v = in.varint();
    if (v > std::numeric_limits<T>::max()) return in.fail(Error::overflow);
    value = static_cast<T>(v);
  } else if constexpr (std::is_signed_v<T>) {
    const auto v = unzigzag(in.varint());
    if (v > std::numeric_limits<T>::max() || v < std::numeric_limits<T>::min())
      return in.fail(Error::overflow);
    value = static_cast<T>(v);
  } else if constexpr (is_text<T>) {
    in.text(value);
  } else if constexpr (IsVector<T>::value) {
    const auto count = in.varint();
    if (count > in.left()) return in.fail(Error::truncated);  // an element takes at least one byte
    if (!in.affords(count, sizeof(typename T::value_type))) return;
    constexpr std::uint64_t trusted = 256;  // a count may lie: room for no more before they are seen
    value.clear();
    value.reserve(std::min(count, trusted));
    for (std::uint64_t i = 0; i < count && in.ok(); ++i) read(in, value.emplace_back());
  } else if constexpr (IsMap<T>::value) {
    const auto count = in.varint();
    if (count > in.left()) return in.fail(Error::truncated);
    value.clear();
    for (std::uint64_t i = 0; i < count && in.ok(); ++i) {
      typename T::key_type key{};
      read(in, key);
      read(in, value[std::move(key)]);
    }
  } else if constexpr (IsOptional<T>::value) {
    const auto present = in.varint();
    if (present > 1) return in.fail(Error::bad_value);
    value.reset();
    if (present == 1) read(in, value.emplace());
  } else if constexpr (IsVariant<T>::value) {
    read_alternative(in, value, Alternatives<T>());
  } else {
    static_assert(Described<T>, "describe the struct with BOOST_DESCRIBE_STRUCT");
    const char* const outer = in.enter(in.varint());
    read_fields(in, value, Fields<T>());
    in.leave(outer);
  }
}

std::string quote(std::string_view text);  // a JSON string; bytes that are not printable ASCII as \u00XX

// Writes JSON, and the commas in it. Only traces need JSON, so none of this is inline.
class Json {
 public:
  void open(char bracket);
  void close(char bracket);
  void key(const char* name);
  void word(const char* word);
  void text(std::string_view text);
  void number(std::uint64_t value);
  void number(std::int64_t value);
  void number(double value);
  [[nodiscard]] std::string take() { return std::move(out_); }

 private:
  void add(std::string_view value);

  std::string out_;
  bool comma_due_ = false;
};

template <class T>
[[gnu::cold]] void json(Json& out, const T& value);

template <class T, template <class...> class List, class... Field>
void json_fields([[maybe_unused]] Json& out, [[maybe_unused]] const T& value, List<Field...> /*fields*/) {
  ((out.key(Field::name), json(out, value.*Field::pointer)), ...);
}

template <class V, std::size_t... I>
void json_alternative(Json& out, const V& value, std::index_sequence<I...> /*all*/) {
  ((value.index() == I ? json(out, std::get<I>(value)) : void()), ...);
}

template <class T>
void json(Json& out, const T& value) {
  if constexpr (std::is_same_v<T, bool>) {
    out.word(value ? "true" : "false");
  } else if constexpr (std::is_enum_v<T>) {
    const char* name = nullptr;
    if constexpr (boost::describe::has_describe_enumerators<T>::value)
      name = boost::describe::enum_to_string(value, nullptr);
    name ? out.text(name) : out.number(static_cast<std::uint64_t>(value));
  } else if constexpr (IsId<T>::value) {
    out.number(value.value);
  } else if constexpr (std::is_same_v<T, Duration>) {
    out.number(static_cast<std::int64_t>(value.count()));
  } else if constexpr (std::is_floating_point_v<T>) {
    out.number(static_cast<double>(value));
  } else if constexpr (std::is_unsigned_v<T>) {
    out.number(static_cast<std::uint64_t>(value));
  } else if constexpr (std::is_signed_v<T>) {
    out.number(static_cast<std::int64_t>(value));
  } else if constexpr (is_text<T>) {
    out.text({value.data(), value.size()});
  } else if constexpr (IsVector<T>::value) {
    out.open('[');
    for (const auto& element : value) json(out, element);
    out.close(']');
  } else if constexpr (IsMap<T>::value) {
    out.open('[');
    for (const auto& [key, mapped] : value) {
      out.open('[');
      json(out, key);
      json(out, mapped);
      out.close(']');
    }
    out.close(']');
  } else if constexpr (IsOptional<T>::value) {
    value ? json(out, *value) : out.word("null");
  } else if constexpr (IsVariant<T>::value) {
    json_alternative(out, value, Alternatives<T>());
  } else {
    out.open('{');
    if constexpr (NamesItself<T>) {
      out.key("type");
      out.text(T::name);
    }
    json_fields(out, value, Fields<T>());
    out.close('}');
  }
}

}  // namespace detail

// Messages name themselves in traces by `static constexpr const char* name = "AppendEntries";`.
template <class T>
std::string to_json(const T& value) {
  detail::Json out;
  detail::json(out, value);
  return out.take();
}

template <class T>
std::size_t encoded_size(const T& value) {
  return detail::wire_size(value);
}

// Appends the encoding of `value` to `out`.
template <class T>
void encode_to(std::string& out, const T& value) {
  const std::size_t before = out.size();
  out.resize(before + detail::wire_size(value));
  detail::Writer writer(out.data() + out.size());
  detail::write(writer, value);
}

template <class T>
Bytes encode(const T& value) {
  const std::size_t size = detail::wire_size(value);
  if (size == 0) return {};
  const Bytes out = Bytes::uninitialized(size);
  detail::Writer writer(const_cast<char*>(out.data()) + size);
  detail::write(writer, value);
  return out;
}

template <class T>
[[nodiscard]] std::expected<T, Error> decode(const Bytes& input) {
  detail::Reader in(input);
  T value{};
  detail::read(in, value);
  if (in.ok() && in.left() != 0) in.fail(Error::trailing);
  if (!in.ok()) return std::unexpected(*in.error());
  return value;
}

}  // namespace quorate::codec
