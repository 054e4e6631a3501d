// The EVM's number: 256 bits that wrap around. Division is GMP's.
#pragma once

#include <bit>
#include <compare>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

namespace quorate::models::ethereum {

__extension__ using Wide = unsigned __int128;
static_assert(std::endian::native == std::endian::little);

struct Word {
  std::uint64_t limb[4] = {};  // the lowest first

  constexpr Word() = default;
  constexpr Word(std::uint64_t low) : limb{low} {}
  constexpr Word(std::uint64_t highest, std::uint64_t high, std::uint64_t low, std::uint64_t lowest)
      : limb{lowest, low, high, highest} {}

  // 32 bytes, the highest first.
  static Word load(const char* bytes) {
    std::uint64_t in[4];
    std::memcpy(in, bytes, 32);
    return {std::byteswap(in[0]), std::byteswap(in[1]), std::byteswap(in[2]), std::byteswap(in[3])};
  }
  void store(char* bytes) const {
    const std::uint64_t out[4] = {std::byteswap(limb[3]), std::byteswap(limb[2]), std::byteswap(limb[1]),
                                  std::byteswap(limb[0])};
    std::memcpy(bytes, out, 32);
  }
  static Word of(std::string_view bytes);     // at most 32
  [[nodiscard]] std::string trimmed() const;  // its bytes without zeroes in front

  explicit operator bool() const { return (limb[0] | limb[1] | limb[2] | limb[3]) != 0; }
  [[nodiscard]] bool small() const { return (limb[1] | limb[2] | limb[3]) == 0; }
  [[nodiscard]] std::uint64_t low() const { return limb[0]; }
  [[nodiscard]] std::uint64_t clamped() const { return small() ? limb[0] : UINT64_MAX; }
  [[nodiscard]] bool negative() const { return limb[3] >> 63U != 0; }
  [[nodiscard]] bool bit(unsigned number) const { return (limb[number / 64] >> number % 64 & 1U) != 0; }
  [[nodiscard]] unsigned bits() const;  // up to the highest that is set

  friend bool operator==(const Word& a, const Word& b) {
    return ((a.limb[0] ^ b.limb[0]) | (a.limb[1] ^ b.limb[1]) | (a.limb[2] ^ b.limb[2]) |
            (a.limb[3] ^ b.limb[3])) == 0;
  }
  friend std::strong_ordering operator<=>(const Word& a, const Word& b) {
    if (a.upper() != b.upper()) return a.upper() <=> b.upper();
    return a.lower() <=> b.lower();
  }
  friend Word operator+(const Word& a, const Word& b) {
    const Wide sum = a.lower() + b.lower();
    return halves(a.upper() + b.upper() + (sum < a.lower() ? 1 : 0), sum);
  }
  friend Word operator-(const Word& a, const Word& b) {
    return halves(a.upper() - b.upper() - (a.lower() < b.lower() ? 1 : 0), a.lower() - b.lower());
  }
  friend Word operator*(const Word& a, const Word& b) {
    const Wide lowest = Wide{a.limb[0]} * b.limb[0];
    const Wide one = Wide{a.limb[1]} * b.limb[0] + (lowest >> 64U);
    const Wide other = Wide{a.limb[0]} * b.limb[1] + static_cast<std::uint64_t>(one);
    return halves(Wide{a.limb[1]} * b.limb[1] + (one >> 64U) + (other >> 64U) + a.upper() * b.lower() +
                      a.lower() * b.upper(),
                  other << 64U | static_cast<std::uint64_t>(lowest));
  }
  friend Word operator&(const Word& a, const Word& b) {
    return halves(a.upper() & b.upper(), a.lower() & b.lower());
  }
  friend Word operator|(const Word& a, const Word& b) {
    return halves(a.upper() | b.upper(), a.lower() | b.lower());
  }
  friend Word operator^(const Word& a, const Word& b) {
    return halves(a.upper() ^ b.upper(), a.lower() ^ b.lower());
  }
  friend Word operator~(const Word& a) { return halves(~a.upper(), ~a.lower()); }
  friend Word operator<<(const Word& a, std::uint64_t by) {
    if (by >= 128) return by >= 256 ? Word() : halves(a.lower() << (by - 128), 0);
    return by == 0 ? a : halves(a.upper() << by | a.lower() >> (128 - by), a.lower() << by);
  }
  friend Word operator>>(const Word& a, std::uint64_t by) {
    if (by >= 128) return by >= 256 ? Word() : halves(0, a.upper() >> (by - 128));
    return by == 0 ? a : halves(a.upper() >> by, a.lower() >> by | a.upper() << (128 - by));
  }

 private:
  [[nodiscard]] Wide lower() const { return Wide{limb[1]} << 64U | limb[0]; }
  [[nodiscard]] Wide upper() const { return Wide{limb[3]} << 64U | limb[2]; }
  static Word halves(Wide above, Wide below) {
    return {static_cast<std::uint64_t>(above >> 64U), static_cast<std::uint64_t>(above),
            static_cast<std::uint64_t>(below >> 64U), static_cast<std::uint64_t>(below)};
  }
};

// Whatever is divided by zero gives zero.
[[nodiscard]] Word operator/(const Word& a, const Word& b);
[[nodiscard]] Word operator%(const Word& a, const Word& b);
[[nodiscard]] Word signed_quotient(const Word& a, const Word& b);
[[nodiscard]] Word signed_remainder(const Word& a, const Word& b);
[[nodiscard]] Word add_mod(const Word& a, const Word& b, const Word& modulus);
[[nodiscard]] Word multiply_mod(const Word& a, const Word& b, const Word& modulus);
[[nodiscard]] Word power(Word base, const Word& exponent);
[[nodiscard]] Word sign_extended(const Word& value, const Word& from_byte);

// Fills `size` bytes with those of `text` from `offset` on, and with zeroes where it has ended.
void copy_padded(char* to, std::string_view text, std::uint64_t offset, std::size_t size);
[[nodiscard]] Word word_at(std::string_view text, std::uint64_t offset);  // likewise

}  // namespace quorate::models::ethereum
