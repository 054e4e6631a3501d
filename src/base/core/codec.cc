#include "core/codec.h"

namespace quorate::codec::detail {

void Writer::raw(const char* data, std::size_t n) {
  at_ -= n;
  if (n != 0) std::memcpy(at_, data, n);
}

void Writer::text(const char* data, std::size_t n) {
  raw(data, n);
  varint(n);
}

void Writer::long_varint(std::uint64_t v) {
  at_ -= varint_size(v);
  char* to = at_;
  for (; v >= 0x80U; v >>= 7U) *to++ = static_cast<char>(v | 0x80U);
  *to = static_cast<char>(v);
}

Bytes Reader::bytes(std::size_t n) {
  if (n > left()) return fail(Error::truncated), Bytes();
  Bytes part = input_->slice(static_cast<std::size_t>(at_ - input_->data()), n);
  at_ += n;
  return part;
}

std::string_view Reader::view(std::size_t n) {
  if (n > left()) return fail(Error::truncated), std::string_view();
  const std::string_view part(at_, n);
  at_ += n;
  return part;
}

void Reader::text(Bytes& into) { into = bytes(varint()); }

void Reader::text(std::string& into) { into = view(varint()); }

bool Reader::affords(std::uint64_t count, std::size_t each) {
  constexpr std::size_t always = 32U << 20U;
  listed_ += count * each;
  if (listed_ > always + 8 * input_->size()) fail(Error::overflow);
  return ok();
}

std::uint64_t Reader::long_varint() {
  std::uint64_t v = 0;
  for (unsigned shift = 0; shift < 64; shift += 7) {
    if (at_ == end_) return fail(Error::truncated), 0;
    const auto byte = static_cast<unsigned char>(*at_++);
    if (shift == 63 && byte > 1) return fail(Error::overflow), 0;
    v |= static_cast<std::uint64_t>(byte & 0x7fU) << shift;
    if ((byte & 0x80U) == 0) return v;
  }
  return fail(Error::overflow), 0;
}

std::string quote(std::string_view text) {
  static constexpr char hex[] = "0123456789abcdef";
  std::string out = "\"";
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (c == '"' || c == '\\') {
      out += '\\';
      out += c;
    } else if (byte < 0x20 || byte > 0x7e) {
      out += "\\u00";
      out += hex[byte >> 4U];
      out += hex[byte & 15U];
    } else {
      out += c;
    }
  }
  return out += '"';
}

void Json::add(std::string_view value) {
  if (std::exchange(comma_due_, true)) out_ += ',';
  out_ += value;
}

void Json::open(char bracket) {
  add({&bracket, 1});
  comma_due_ = false;
}

void Json::close(char bracket) {
  out_ += bracket;
  comma_due_ = true;
}

void Json::key(const char* name) {
  add(quote(name) + ':');
  comma_due_ = false;
}

void Json::word(const char* word) { add(word); }
void Json::text(std::string_view text) { add(quote(text)); }
void Json::number(std::uint64_t value) { add(std::to_string(value)); }
void Json::number(std::int64_t value) { add(std::to_string(value)); }
void Json::number(double value) { add(std::to_string(value)); }

}  // namespace quorate::codec::detail
