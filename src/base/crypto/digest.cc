#include "crypto/digest.h"

#include <algorithm>
#include <cstdint>
#include <cstring>

#include <boost/endian/conversion.hpp>
#include <openssl/sha.h>

namespace quorate::crypto {

// The calls that replace these allocate a context for each text.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
Digest digest_of(std::initializer_list<std::string_view> parts) {
  constexpr std::size_t block = SHA256_CBLOCK;
  constexpr std::size_t least_padding = 1 + sizeof(std::uint64_t);
  std::array<unsigned char, 8 * block> text;
  std::size_t size = 0;
  for (const std::string_view part : parts) size += part.size();
  SHA256_CTX context;
  SHA256_Init(&context);
  Digest digest;
  auto* out = reinterpret_cast<unsigned char*>(digest.data());
  if (size + least_padding > text.size()) {
    for (const std::string_view part : parts) SHA256_Update(&context, part.data(), part.size());
    SHA256_Final(out, &context);
    return digest;
  }
  // SHA256_Final takes nearly as long as a block does. So a short text is padded here (FIPS 180-4, 5.1.1).
  const std::size_t padded = (size + least_padding + block - 1) / block * block;
  char* end = reinterpret_cast<char*>(text.data());
  for (const std::string_view part : parts) end = std::copy(part.begin(), part.end(), end);
  std::memset(end, 0, padded - size);
  text[size] = 0x80;
  boost::endian::store_big_u64(text.data() + padded - sizeof(std::uint64_t), 8 * size);
  SHA256_Update(&context, text.data(), padded);
  for (std::size_t word = 0; word < 8; ++word) boost::endian::store_big_u32(out + 4 * word, context.h[word]);
  return digest;
}
#pragma GCC diagnostic pop

}  // namespace quorate::crypto
