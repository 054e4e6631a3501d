#include "crypto/digest.h"

#include <gtest/gtest.h>

#include "crypto/sha256.h"

namespace quorate::crypto {
namespace {

TEST(Digest, IsSha256AtEveryLength) {
  for (std::string text; text.size() < 700; text += static_cast<char>(text.size() * 7)) {
    const std::string_view all = text;
    const Digest digest = digest_of({all.substr(0, all.size() / 3), {}, all.substr(all.size() / 3)});
    ASSERT_EQ(std::string(digest.data(), digest.size()), sha256(text)) << text.size();
  }
}

}  // namespace
}  // namespace quorate::crypto
