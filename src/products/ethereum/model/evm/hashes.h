// Hashes, addresses and signatures as Ethereum has them.
#pragma once

#include <compare>
#include <optional>
#include <string>
#include <string_view>

#include "ethereum/model/evm/word.h"

namespace quorate::models::ethereum {

template <std::size_t Size>
struct Fixed {
  static constexpr std::size_t size = Size;
  char bytes[Size] = {};

  // Of the last bytes of a longer text; a shorter one gets zeroes in front.
  static Fixed of(std::string_view text) {
    if (text.size() > Size) text.remove_prefix(text.size() - Size);
    Fixed made;
    text.copy(made.bytes + Size - text.size(), text.size());
    return made;
  }
  static Fixed of(const Word& word) {
    char all[32];
    word.store(all);
    return of(std::string_view(all, 32));
  }
  [[nodiscard]] std::string_view view() const { return {bytes, Size}; }
  [[nodiscard]] Word word() const { return Word::of(view()); }

  friend bool operator==(const Fixed& a, const Fixed& b) { return std::memcmp(a.bytes, b.bytes, Size) == 0; }
  friend std::strong_ordering operator<=>(const Fixed& a, const Fixed& b) {
    return std::memcmp(a.bytes, b.bytes, Size) <=> 0;
  }
};
using Hash = Fixed<32>;
using Address = Fixed<20>;

[[nodiscard]] Hash keccak(std::string_view text);  // Keccak-256, which pads otherwise than SHA3-256

struct Signature {  // ECDSA over secp256k1
  Word r;
  Word s;
  bool odd = false;  // the y of the point whose x is r

  // Each signature has a twin with the other s. A transaction must have the lower one (EIP-2).
  [[nodiscard]] bool low() const;
};

[[nodiscard]] std::optional<Address> signer_of(const Hash& digest, const Signature& signature);

class SecretKey {
 public:
  [[nodiscard]] static std::optional<SecretKey> of(const Hash& secret);
  [[nodiscard]] Signature sign(const Hash& digest) const;  // the same each time (RFC 6979)
  [[nodiscard]] Address address() const;
  [[nodiscard]] const Hash& secret() const { return secret_; }

 private:
  explicit SecretKey(const Hash& secret) : secret_(secret) {}
  Hash secret_;
};

}  // namespace quorate::models::ethereum
