// Jute, the encoding of ZooKeeper's protocol and files: numbers in big endian of a fixed length, text and
// buffers behind their length, the fields of a record one behind the other. A described struct
// (BOOST_DESCRIBE_STRUCT) is a record.
//
//   bool                 one byte                      int32, int64, enum    4 or 8 bytes, big endian
//   text and buffers     length (4), then the bytes    vector                count (4), then the elements
//
// Jute knows null beside empty, as length -1: a std::string_view that points nowhere (as by default) is null,
// one of length 0 that points somewhere is empty. A vector that is null is read as an empty one.
// Views that are read point into the input. Reading is total: what is beyond the input, or not what its place
// allows, makes the reader fail, and everything read after it zero.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include <boost/describe.hpp>
#include <boost/mp11.hpp>

namespace quorate::models::znode::jute {

class Reader {
 public:
  explicit Reader(std::string_view input) : left_(input) {}

  bool boolean();
  std::int32_t int32();
  std::int64_t int64();
  std::string_view text();                      // or a buffer; null for length -1
  std::size_t count(std::size_t smallest = 1);  // of a vector whose elements take at least so many bytes

  [[nodiscard]] std::string_view left() const { return left_; }
  [[nodiscard]] bool ok() const { return ok_; }
  void fail();

 private:
  std::string_view take(std::size_t size);

  std::string_view left_;
  bool ok_ = true;
};

// Appends.
class Writer {
 public:
  explicit Writer(std::string& out) : out_(&out) {}
  void boolean(bool value) { out_->push_back(value ? '\1' : '\0'); }
  void int32(std::int32_t value);
  void int64(std::int64_t value);
  void text(std::string_view value);

 private:
  std::string* out_;
};

namespace detail {
template <class T>
struct IsVector : std::false_type {};
template <class T>
struct IsVector<std::vector<T>> : std::true_type {};
template <class T>
using Fields = boost::describe::describe_members<T, boost::describe::mod_public>;
}  // namespace detail

template <class T>
void read(Reader& in, T& value) {
  if constexpr (std::is_same_v<T, bool>) {
    value = in.boolean();
  } else if constexpr (std::is_enum_v<T>) {
    static_assert(sizeof(T) == sizeof(std::int32_t));
    value = static_cast<T>(in.int32());
  } else if constexpr (std::is_same_v<T, std::int32_t>) {
    value = in.int32();
  } else if constexpr (std::is_same_v<T, std::int64_t>) {
    value = in.int64();
  } else if constexpr (std::is_same_v<T, std::string_view> || std::is_same_v<T, std::string>) {
    value = in.text();
  } else if constexpr (detail::IsVector<T>::value) {
    constexpr std::size_t smallest = 4;  // no element of the protocol takes less
    constexpr std::size_t trusted = 256;
    const std::size_t count = in.count(smallest);
    value.clear();
    value.reserve(std::min(count, trusted));
    for (std::size_t i = 0; i < count && in.ok(); ++i) read(in, value.emplace_back());
  } else {
    boost::mp11::mp_for_each<detail::Fields<T>>([&](auto field) { read(in, value.*field.pointer); });
  }
}

template <class T>
void write(Writer& out, const T& value) {
  if constexpr (std::is_same_v<T, bool>) {
    out.boolean(value);
  } else if constexpr (std::is_enum_v<T>) {
    out.int32(static_cast<std::int32_t>(value));
  } else if constexpr (std::is_same_v<T, std::int32_t>) {
    out.int32(value);
  } else if constexpr (std::is_same_v<T, std::int64_t>) {
    out.int64(value);
  } else if constexpr (std::is_same_v<T, std::string_view> || std::is_same_v<T, std::string>) {
    out.text(value);
  } else if constexpr (detail::IsVector<T>::value) {
    out.int32(static_cast<std::int32_t>(value.size()));
    for (const auto& element : value) write(out, element);
  } else {
    boost::mp11::mp_for_each<detail::Fields<T>>([&](auto field) { write(out, value.*field.pointer); });
  }
}

// A record at the beginning of `input`; bytes behind it are ignored, as ZooKeeper does.
template <class T>
[[nodiscard]] std::optional<T> decode(std::string_view input) {
  Reader in(input);
  T value{};
  read(in, value);
  if (!in.ok()) return std::nullopt;
  return value;
}

template <class T>
void encode_to(std::string& out, const T& value) {
  Writer writer(out);
  write(writer, value);
}

template <class T>
[[nodiscard]] std::string encode(const T& value) {
  std::string out;
  encode_to(out, value);
  return out;
}

}  // namespace quorate::models::znode::jute
