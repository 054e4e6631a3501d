#include "ethereum/model/evm/word.h"

#include <algorithm>
#include <type_traits>

#include <gmp.h>

namespace quorate::models::ethereum {
namespace {

static_assert(std::is_same_v<mp_limb_t, std::uint64_t>);

mp_size_t limbs_in_use(const std::uint64_t* limbs, mp_size_t count) {
  while (count > 0 && limbs[count - 1] == 0) --count;
  return count;
}

struct Division {
  Word quotient;  // its low half
  Word remainder;
};

Division divide(const std::uint64_t* limbs, mp_size_t count, const Word& by) {
  Division result;
  const mp_size_t above = limbs_in_use(limbs, count), below = limbs_in_use(by.limb, 4);
  if (below == 0) return result;
  if (above < below) {
    std::copy_n(limbs, above, result.remainder.limb);
    return result;
  }
  if (above == 1) return {limbs[0] / by.low(), limbs[0] % by.low()};
  std::uint64_t quotient[8] = {};
  mpn_tdiv_qr(quotient, result.remainder.limb, 0, limbs, above, by.limb, below);
  std::copy_n(quotient, 4, result.quotient.limb);
  return result;
}

Word negated_if(bool negative, const Word& value) { return negative ? Word() - value : value; }
Word magnitude(const Word& value) { return negated_if(value.negative(), value); }

}  // namespace

Word Word::of(std::string_view bytes) {
  char all[32] = {};
  bytes.copy(all + 32 - bytes.size(), bytes.size());
  return load(all);
}

std::string Word::trimmed() const {
  char all[32];
  store(all);
  return {all + 32 - (bits() + 7) / 8, all + 32};
}

unsigned Word::bits() const {
  const auto used = static_cast<unsigned>(limbs_in_use(limb, 4));
  return used == 0 ? 0 : 64 * used - static_cast<unsigned>(std::countl_zero(limb[used - 1]));
}

Word operator/(const Word& a, const Word& b) { return divide(a.limb, 4, b).quotient; }
Word operator%(const Word& a, const Word& b) { return divide(a.limb, 4, b).remainder; }

Word signed_quotient(const Word& a, const Word& b) {
  return negated_if(a.negative() != b.negative(), magnitude(a) / magnitude(b));
}

Word signed_remainder(const Word& a, const Word& b) {
  return negated_if(a.negative(), magnitude(a) % magnitude(b));
}

Word add_mod(const Word& a, const Word& b, const Word& modulus) {
  std::uint64_t sum[5];
  sum[4] = mpn_add_n(sum, a.limb, b.limb, 4);
  return divide(sum, 5, modulus).remainder;
}

Word multiply_mod(const Word& a, const Word& b, const Word& modulus) {
  std::uint64_t product[8];
  mpn_mul_n(product, a.limb, b.limb, 4);
  return divide(product, 8, modulus).remainder;
}

Word power(Word base, const Word& exponent) {
  Word result = 1;
  for (unsigned bit = 0, end = exponent.bits(); bit < end; ++bit, base = base * base) {
    if (exponent.bit(bit)) result = result * base;
  }
  return result;
}

Word sign_extended(const Word& value, const Word& from_byte) {
  if (from_byte >= 31) return value;
  const auto sign = static_cast<unsigned>(8 * from_byte.low() + 7);
  const Word above = ~Word() << sign;
  return value.bit(sign) ? value | above : value & ~above;
}

void copy_padded(char* to, std::string_view text, std::uint64_t offset, std::size_t size) {
  const std::size_t copied = offset < text.size() ? text.copy(to, size, offset) : 0;
  std::memset(to + copied, 0, size - copied);
}

Word word_at(std::string_view text, std::uint64_t offset) {
  char bytes[32];
  copy_padded(bytes, text, offset, 32);
  return Word::load(bytes);
}

}  // namespace quorate::models::ethereum
