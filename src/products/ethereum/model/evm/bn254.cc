// The field of degree 12 is polynomials in w, with w^6 = 9 + i.
#include "ethereum/model/evm/bn254.h"

#include <algorithm>
#include <array>
#include <vector>

#include <gmpxx.h>

#include "ethereum/model/evm/hashes.h"

namespace quorate::models::ethereum::bn254 {
namespace {

constexpr Word prime(0x30644e72e131a029, 0xb85045b68181585d, 0x97816a916871ca8d, 0x3c208c16d87cfd47);
constexpr Word order(0x30644e72e131a029, 0xb85045b68181585d, 0x2833e84879b97091, 0x43e1f593f0000001);
constexpr Word ate_loop(0, 0, 1, 0x9d797039be763ba8);  // 6u + 2

mpz_class integer_of(const Word& word) {
  mpz_class value;
  mpz_import(value.get_mpz_t(), 4, -1, 8, 0, 0, word.limb);
  return value;
}

Word word_of(const mpz_class& value) {
  Word word;
  mpz_export(word.limb, nullptr, -1, 8, 0, 0, value.get_mpz_t());
  return word;
}

struct Fp {
  Word value;
  bool operator==(const Fp&) const = default;
  Fp operator+(const Fp& b) const {
    const Word sum = value + b.value;
    return {sum >= prime ? sum - prime : sum};
  }
  Fp operator-(const Fp& b) const { return {value < b.value ? value + prime - b.value : value - b.value}; }
  Fp operator*(const Fp& b) const { return {multiply_mod(value, b.value, prime)}; }
  [[nodiscard]] Fp inverse() const {
    mpz_class result = integer_of(value);
    mpz_invert(result.get_mpz_t(), result.get_mpz_t(), integer_of(prime).get_mpz_t());
    return {word_of(result)};
  }
};

struct Fp2 {  // i^2 = -1
  Fp real = {};
  Fp imaginary = {};
  bool operator==(const Fp2&) const = default;
  Fp2 operator+(const Fp2& b) const { return {real + b.real, imaginary + b.imaginary}; }
  Fp2 operator-(const Fp2& b) const { return {real - b.real, imaginary - b.imaginary}; }
  Fp2 operator*(const Fp& b) const { return {real * b, imaginary * b}; }
  Fp2 operator*(const Fp2& b) const {
    const Fp reals = real * b.real, others = imaginary * b.imaginary;
    return {reals - others, (real + imaginary) * (b.real + b.imaginary) - reals - others};
  }
  [[nodiscard]] Fp2 conjugate() const { return {real, Fp() - imaginary}; }
  [[nodiscard]] Fp2 inverse() const { return conjugate() * (real * real + imaginary * imaginary).inverse(); }
};

constexpr Fp2 unit{{1}, {0}};
constexpr Fp2 xi{{9}, {1}};

struct Fp12 {
  std::array<Fp2, 6> of_w = {unit};
  Fp12 operator*(const Fp12& b) const {
    std::array<Fp2, 12> sum{};
    for (std::size_t j = 0; j < 6; ++j) {
      if (b.of_w[j] == Fp2()) continue;  // as half of a line's are
      for (std::size_t i = 0; i < 6; ++i) sum[i + j] = sum[i + j] + of_w[i] * b.of_w[j];
    }
    Fp12 product;
    for (std::size_t i = 0; i < 6; ++i) product.of_w[i] = sum[i] + sum[i + 6] * xi;
    return product;
  }
};

template <class Field>
struct Point {  // (0, 0) is the point at infinity
  Field x = {};
  Field y = {};
  [[nodiscard]] bool infinite() const { return x == Field() && y == Field(); }
  [[nodiscard]] bool on_curve(const Field& b) const { return infinite() || y * y == x * x * x + b; }
  [[nodiscard]] Field slope_to(const Point& other) const {
    if (x != other.x) return (other.y - y) * (other.x - x).inverse();
    const Field square = x * x;
    return (square + square + square) * (y + y).inverse();
  }
  [[nodiscard]] Point plus(const Point& other, const Field& slope) const {
    const Field sum_x = slope * slope - x - other.x;
    return {sum_x, slope * (x - sum_x) - y};
  }
  Point operator+(const Point& other) const {
    if (infinite() || other.infinite()) return infinite() ? other : *this;
    return x == other.x && y + other.y == Field() ? Point() : plus(other, slope_to(other));
  }
};

// The point (x / z^2, y / z^3). Its sums need no inverse.
template <class Field>
struct Jacobian {
  Field x = {};
  Field y = {};
  Field z = {};  // 0: the point at infinity

  void twice() {
    const auto two = [](const Field& value) { return value + value; };
    const Field xx = x * x, yy = y * y, slope = two(xx) + xx, shift = two(two(x * yy));
    z = two(y * z);
    x = slope * slope - two(shift);
    y = slope * (shift - x) - two(two(two(yy * yy)));
  }
  void add(const Point<Field>& other) {
    if (z == Field()) return void(*this = {other.x, other.y, Field{{1}}});
    const Field zz = z * z, run = other.x * zz - x, rise = other.y * zz * z - y;
    if (run == Field() && rise == Field()) return twice();
    const Field square = run * run, cube = square * run, shift = x * square;
    z = z * run;
    x = rise * rise - cube - shift - shift;
    y = rise * (shift - x) - y * cube;
  }
};

template <class Field>
Point<Field> operator*(const Point<Field>& point, const Word& factor) {
  if (point.infinite()) return point;
  Jacobian<Field> sum;
  for (unsigned bit = factor.bits(); bit-- != 0;) {
    sum.twice();
    if (factor.bit(bit)) sum.add(point);
  }
  if (sum.z == Field()) return {};
  const Field inverse = sum.z.inverse(), square = inverse * inverse;
  return {sum.x * square, sum.y * square * inverse};
}

std::optional<Point<Fp>> point_at(std::string_view input, std::size_t offset) {
  const Point<Fp> point{{word_at(input, offset)}, {word_at(input, offset + 32)}};
  if (point.x.value >= prime || point.y.value >= prime || !point.on_curve({3})) return std::nullopt;
  return point;
}

std::optional<Point<Fp2>> twisted_point_at(std::string_view input, std::size_t offset) {
  std::array<Fp, 4> parts;
  for (std::size_t i = 0; i < parts.size(); ++i) {
    parts[i].value = word_at(input, offset + 32 * i);
    if (parts[i].value >= prime) return std::nullopt;
  }
  const Point<Fp2> point{{parts[1], parts[0]}, {parts[3], parts[2]}};
  if (!point.on_curve(xi.inverse() * Fp{3}) || !(point * order).infinite()) return std::nullopt;
  return point;
}

std::string spelled(const Point<Fp>& point) {
  return std::string(Hash::of(point.x.value).view()).append(Hash::of(point.y.value).view());
}

// To the power of the prime.
class Frobenius {
 public:
  Frobenius() {
    const Word exponent = (prime - 1) / 6;
    Fp2 root = unit;
    for (unsigned bit = exponent.bits(); bit-- != 0;)
      root = exponent.bit(bit) ? root * root * xi : root * root;
    for (std::size_t i = 1; i < 6; ++i) factors_[i] = factors_[i - 1] * root;
  }
  Fp12 operator()(Fp12 value) const {
    for (std::size_t i = 0; i < 6; ++i) value.of_w[i] = value.of_w[i].conjugate() * factors_[i];
    return value;
  }
  Point<Fp2> operator()(const Point<Fp2>& point) const {
    return {point.x.conjugate() * factors_[2], point.y.conjugate() * factors_[3]};
  }

 private:
  std::array<Fp2, 6> factors_ = {unit};
};

// Of the optimal ate pairing (Vercauteren 2010).
Fp12 miller_loop(const Point<Fp>& p, const Point<Fp2>& q, const Frobenius& frobenius) {
  Fp12 value;
  Point<Fp2> sum = q;
  const auto add_with_line = [&](Point<Fp2> other) {
    const Fp2 slope = sum.slope_to(other);
    value = value * Fp12{{Fp2{p.y}, Fp2() - slope * p.x, Fp2(), slope * sum.x - sum.y}};
    sum = sum.plus(other, slope);
  };
  for (unsigned bit = ate_loop.bits() - 1; bit-- != 0;) {
    value = value * value;
    add_with_line(sum);
    if (ate_loop.bit(bit)) add_with_line(q);
  }
  const Point<Fp2> once = frobenius(q), twice = frobenius(once);
  add_with_line(once);
  add_with_line({twice.x, Fp2() - twice.y});
  return value;
}

// Whether value^((p^12 - 1) / r) is one. That exponent is (p^2 + 1) h (p^6 - 1), and the last factor gives
// one for just those polynomials that have no odd power of w. The digits of h to the base p are worked at
// once.
Stepwise<bool> is_one_at_last(Fp12 value, const Frobenius& frobenius, Pace& pace) {
  const mpz_class p = integer_of(prime);
  mpz_class h = (p * p * p * p - p * p + 1) / integer_of(order);
  std::array<Word, 4> digits;
  std::vector<Fp12> products(1);  // for each choice of digits
  value = frobenius(frobenius(value)) * value;
  for (Word& digit : digits) {
    digit = word_of(h % p);
    h /= p;
    for (std::size_t i = 0, count = products.size(); i < count; ++i) products.push_back(products[i] * value);
    value = frobenius(value);
  }
  Fp12 result;
  for (unsigned bit = prime.bits(); bit-- != 0;) {
    std::size_t choice = 0;
    for (std::size_t i = 0; i < digits.size(); ++i) choice |= digits[i].bit(bit) ? 1U << i : 0;
    result = result * result * products[choice];
    pace.spend(30);
    co_await Pause(pace);
  }
  co_return result.of_w[1] == Fp2() && result.of_w[3] == Fp2() && result.of_w[5] == Fp2();
}

}  // namespace

std::optional<std::string> add(std::string_view input) {
  const auto a = point_at(input, 0), b = point_at(input, 64);
  if (!a || !b) return std::nullopt;
  return spelled(*a + *b);
}

std::optional<std::string> multiply(std::string_view input) {
  const auto point = point_at(input, 0);
  if (!point) return std::nullopt;
  return spelled(*point * word_at(input, 64));
}

Stepwise<std::optional<std::string>> check_pairing(std::string_view input, Pace& pace) {
  if (input.size() % pair_bytes != 0) co_return std::nullopt;
  const Frobenius frobenius;
  Fp12 product;
  for (std::size_t at = 0; at < input.size(); at += pair_bytes) {
    const auto p = point_at(input, at);
    const auto q = twisted_point_at(input, at + 64);
    if (!p || !q) co_return std::nullopt;
    if (!p->infinite() && !q->infinite()) product = product * miller_loop(*p, *q, frobenius);
    pace.spend(4000);
    co_await Pause(pace);
  }
  const bool one = co_await is_one_at_last(product, frobenius, pace);
  co_return std::string(Hash::of(Word(one ? 1 : 0)).view());
}

}  // namespace quorate::models::ethereum::bn254
