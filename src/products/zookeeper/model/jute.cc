#include "zookeeper/model/jute.h"

namespace quorate::models::znode::jute {

namespace {

template <class Unsigned>
Unsigned big_endian(std::string_view bytes) {
  Unsigned value = 0;
  for (const char byte : bytes)
    value = static_cast<Unsigned>(value << 8U) | static_cast<Unsigned>(static_cast<unsigned char>(byte));
  return value;
}

template <class Unsigned>
void append_big_endian(std::string& out, Unsigned value) {
  char bytes[sizeof value];
  for (std::size_t i = sizeof value; i-- != 0; value >>= 8U) bytes[i] = static_cast<char>(value & 0xffU);
  out.append(bytes, sizeof bytes);
}

}  // namespace

void Reader::fail() {
  ok_ = false;
  left_ = {};
}

std::string_view Reader::take(std::size_t size) {
  if (size > left_.size()) fail();
  if (!ok_) return {};
  const std::string_view taken = left_.substr(0, size);
  left_.remove_prefix(size);
  return taken;
}

bool Reader::boolean() {
  const std::string_view byte = take(1);
  return !byte.empty() && byte.front() != '\0';
}

std::int32_t Reader::int32() { return static_cast<std::int32_t>(big_endian<std::uint32_t>(take(4))); }

std::int64_t Reader::int64() { return static_cast<std::int64_t>(big_endian<std::uint64_t>(take(8))); }

std::string_view Reader::text() {
  const std::int32_t length = int32();
  if (!ok_ || length == -1) return {};
  if (length < 0) return fail(), std::string_view();
  return take(static_cast<std::size_t>(length));
}

std::size_t Reader::count(std::size_t smallest) {
  const std::int32_t elements = int32();
  if (!ok_ || elements == -1) return 0;
  if (elements < 0 || static_cast<std::size_t>(elements) > left_.size() / smallest) return fail(), 0;
  return static_cast<std::size_t>(elements);
}

void Writer::int32(std::int32_t value) { append_big_endian(*out_, static_cast<std::uint32_t>(value)); }

void Writer::int64(std::int64_t value) { append_big_endian(*out_, static_cast<std::uint64_t>(value)); }

void Writer::text(std::string_view value) {
  int32(value.data() == nullptr ? -1 : static_cast<std::int32_t>(value.size()));
  out_->append(value);
}

}  // namespace quorate::models::znode::jute
