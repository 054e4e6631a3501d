#include "ethereum/model/evm/precompiles.h"

#include <algorithm>
#include <bit>

#include <gmpxx.h>
#include <nettle/ripemd160.h>

#include "crypto/sha256.h"
#include "ethereum/model/evm/bn254.h"

namespace quorate::models::ethereum {
namespace {

using Output = std::optional<std::string>;  // nothing: the input is refused

enum Precompile : unsigned {
  ecrecover = 1,
  sha256,
  ripemd160,
  identity,
  modexp,
  ecadd,
  ecmul,
  pairing,
  blake2f
};

constexpr std::size_t blake_input = 213;

std::string recovered(std::string_view input) {
  const Word v = word_at(input, 32);
  if (v != 27 && v != 28) return {};
  const auto signer =
      signer_of(Hash::of(word_at(input, 0)), {word_at(input, 64), word_at(input, 96), v == 28});
  return signer ? std::string(Hash::of(signer->view()).view()) : std::string();
}

std::string ripemd(std::string_view input) {
  ripemd160_ctx context;
  ripemd160_init(&context);
  if (!input.empty())
    ripemd160_update(&context, input.size(), reinterpret_cast<const std::uint8_t*>(&input[0]));
  std::string output(32, '\0');
  ripemd160_digest(&context, RIPEMD160_DIGEST_SIZE, reinterpret_cast<std::uint8_t*>(&output[12]));
  return output;
}

struct Lengths {  // of modexp's numbers
  explicit Lengths(std::string_view input)
      : base(at(input, 0)), exponent(at(input, 32)), modulus(at(input, 64)) {}
  static std::uint64_t at(std::string_view input, std::size_t offset) {
    return std::min<std::uint64_t>(word_at(input, offset).clamped(), UINT32_MAX);  // nobody can pay for more
  }
  std::uint64_t base, exponent, modulus;
};

// EIP-2565.
Wide gas_of_modexp(std::string_view input) {
  const Lengths lengths(input);
  const std::uint64_t in_head = std::min<std::uint64_t>(lengths.exponent, 32);
  const Word head = word_at(input, 96 + lengths.base) >> (8 * (32 - in_head));
  const std::uint64_t rounds = 8 * (lengths.exponent - in_head) + std::max(head.bits(), 1U) - 1;
  const Wide limbs = (std::max(lengths.base, lengths.modulus) + 7) / 8;
  return std::max<Wide>(200, limbs * limbs * std::max<std::uint64_t>(rounds, 1) / 3);
}

mpz_class integer_at(std::string_view input, std::uint64_t offset, std::size_t size) {
  std::string bytes(size, '\0');
  copy_padded(bytes.data(), input, offset, size);
  mpz_class value;
  mpz_import(value.get_mpz_t(), size, 1, 1, 1, 0, bytes.data());
  return value;
}

// A long exponent is taken in pieces, with pauses between them.
Stepwise<Output> modular_power(std::string_view input, Pace& pace) {
  const Lengths lengths(input);
  std::string output(lengths.modulus, '\0');
  const mpz_class modulus = integer_at(input, 96 + lengths.base + lengths.exponent, lengths.modulus);
  if (modulus <= 1) co_return output;
  const mpz_class base = integer_at(input, 96, lengths.base) % modulus;
  const std::size_t limbs = mpz_size(modulus.get_mpz_t());
  const std::size_t units_of_byte = 1 + limbs * limbs / 64;
  const std::size_t piece = std::max<std::size_t>(1, 4096 / units_of_byte);
  mpz_class result = 1, factor;
  for (std::size_t done = 0; done < lengths.exponent; done += piece) {
    const std::size_t size = std::min(piece, lengths.exponent - done);
    if (result != 1) {
      factor = mpz_class(1) << (8 * size);
      mpz_powm(result.get_mpz_t(), result.get_mpz_t(), factor.get_mpz_t(), modulus.get_mpz_t());
    }
    factor = integer_at(input, 96 + lengths.base + done, size);
    mpz_powm(factor.get_mpz_t(), base.get_mpz_t(), factor.get_mpz_t(), modulus.get_mpz_t());
    result = result * factor % modulus;
    pace.spend(size * units_of_byte);
    co_await Pause(pace);
  }
  const std::size_t size = (mpz_sizeinbase(result.get_mpz_t(), 2) + 7) / 8;
  mpz_export(&output[output.size() - size], nullptr, 1, 1, 1, 0, result.get_mpz_t());
  co_return output;
}

// RFC 7693 §3.1 and §3.2. No library lets its caller choose the number of rounds.
void blake_round(std::uint64_t* v, const std::uint64_t* message, std::uint64_t round) {
  constexpr std::uint64_t schedule[] = {
      // a digit for each word of the message
      0x0123456789abcdef, 0xea489fd61c02b753, 0xb8c052fdae367194, 0x7931dcbe265a40f8, 0x905724afe1bc683d,
      0x2c6a0b834d75fe19, 0xc51fed4a0763928b, 0xdb7ec13950f4862a, 0x6fe9b308c2d714a5, 0xa2847615fb9e3cd0};
  std::uint64_t order = schedule[round % 10];
  for (unsigned mix = 0; mix < 8; ++mix) {
    const unsigned slant = mix / 4;
    std::uint64_t &a = v[mix % 4], &b = v[4 + (mix + slant) % 4], &c = v[8 + (mix + 2 * slant) % 4],
                  &d = v[12 + (mix + 3 * slant) % 4];
    for (const bool first : {true, false}) {
      a += b + message[order >> 60U];
      order <<= 4U;
      d = std::rotr(d ^ a, first ? 32 : 16);
      c += d;
      b = std::rotr(b ^ c, first ? 24 : 63);
    }
  }
}

std::uint64_t blake_rounds(std::string_view input) {
  return input.size() == blake_input ? Word::of(input.substr(0, 4)).low() : 0;
}

// EIP-152.
Stepwise<Output> blake_compression(std::string_view input, Pace& pace) {
  if (input.size() != blake_input || (input.back() & 0xfe) != 0) co_return std::nullopt;
  static constexpr std::uint64_t initial[] = {0x6a09e667f3bcc908, 0xbb67ae8584caa73b, 0x3c6ef372fe94f82b,
                                              0xa54ff53a5f1d36f1, 0x510e527fade682d1, 0x9b05688c2b3e6c1f,
                                              0x1f83d9abfb41bd6b, 0x5be0cd19137e2179};
  std::uint64_t given[26];  // the state, the message, the counter
  std::memcpy(given, &input[4], sizeof given);
  std::uint64_t v[16];
  std::copy_n(given, 8, v);
  std::copy_n(initial, 8, v + 8);
  v[12] ^= given[24];
  v[13] ^= given[25];
  if (input.back() == 1) v[14] = ~v[14];
  for (std::uint64_t round = 0, rounds = blake_rounds(input); round < rounds; ++round) {
    blake_round(v, given + 8, round);
    if (round % 1024 != 1023) continue;
    pace.spend(32);
    co_await Pause(pace);
  }
  for (std::size_t i = 0; i < 8; ++i) given[i] ^= v[i] ^ v[i + 8];
  co_return std::string(reinterpret_cast<const char*>(given), 64);
}

Wide gas_of_precompile(unsigned number, std::string_view input) {
  switch (number) {
    case ecrecover: return 3000;
    case sha256: return 60 + 12 * words_in(input.size());
    case ripemd160: return 600 + 120 * words_in(input.size());
    case identity: return 15 + 3 * words_in(input.size());
    case modexp: return gas_of_modexp(input);
    case ecadd: return 150;
    case ecmul: return 6000;
    case pairing: return 45'000 + 34'000 * (input.size() / bn254::pair_bytes);
    default: return blake_rounds(input);
  }
}

Output in_one_step(unsigned number, std::string_view input, Pace& pace) {
  switch (number) {
    case ecrecover: return recovered(input);
    case sha256: return crypto::sha256(input);
    case ripemd160: return ripemd(input);
    case identity: return std::string(input);
    case ecadd: return bn254::add(input);
    default: pace.spend(200); return bn254::multiply(input);
  }
}

}  // namespace

Stepwise<Outcome> run_precompile(Address address, std::string_view input, std::int64_t gas, Pace& pace) {
  const unsigned number = precompile_number(address);
  if (number > blake2f) co_return Outcome{Halt::precompile_missing};
  if (gas_of_precompile(number, input) > static_cast<std::uint64_t>(gas)) co_return Outcome{Halt::out_of_gas};
  const auto price = static_cast<std::int64_t>(gas_of_precompile(number, input));
  Output output;
  if (number == modexp) {
    output = co_await modular_power(input, pace);
  } else if (number == pairing) {
    output = co_await bn254::check_pairing(input, pace);
  } else if (number == blake2f) {
    output = co_await blake_compression(input, pace);
  } else {
    output = in_one_step(number, input, pace);
  }
  pace.spend(static_cast<std::size_t>(price / gas_of_a_unit));
  if (!output) co_return Outcome{Halt::precompile_input};
  co_return Outcome{Halt::success, gas - price, std::move(*output)};
}

}  // namespace quorate::models::ethereum
