#include "crypto/digest.h"

#include <openssl/sha.h>

namespace quorate::crypto {

// The calls that replace these allocate a context for each text.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
Digest digest_of(std::initializer_list<std::string_view> parts) {
  SHA256_CTX context;
  SHA256_Init(&context);
  for (const std::string_view part : parts) SHA256_Update(&context, part.data(), part.size());
  Digest digest;
  SHA256_Final(reinterpret_cast<unsigned char*>(digest.data()), &context);
  return digest;
}
#pragma GCC diagnostic pop

}  // namespace quorate::crypto
