#include "storage/seal.h"

#include <algorithm>

#include <openssl/evp.h>

namespace quorate::storage {

namespace {

constexpr std::uint64_t sector_bytes = 512;
constexpr std::uint64_t piece_bytes = 1U << 20U;

}  // namespace

void Sha256::Delete::operator()(evp_md_ctx_st* context) const { EVP_MD_CTX_free(context); }

Sha256::Sha256() : context_(EVP_MD_CTX_new()) { EVP_DigestInit_ex(context_.get(), EVP_sha256(), nullptr); }

void Sha256::add(std::string_view bytes) { EVP_DigestUpdate(context_.get(), bytes.data(), bytes.size()); }

std::string Sha256::sum() {
  std::string sum(EVP_MAX_MD_SIZE, '\0');
  unsigned size = 0;
  EVP_DigestFinal_ex(context_.get(), reinterpret_cast<unsigned char*>(sum.data()), &size);
  sum.resize(size);
  return sum;
}

IoResult<Seal> check_seal(File& file) {
  const auto size = file.size();
  if (!size) return std::unexpected(size.error());
  if (*size % sector_bytes != seal_bytes) return Seal::missing;
  const std::uint64_t sealed = *size - seal_bytes;
  Sha256 hash;
  for (std::uint64_t at = 0; at < sealed;) {
    const auto piece = file.read(at, std::min(piece_bytes, sealed - at));
    if (!piece) return std::unexpected(piece.error());
    if (piece->empty()) return Seal::broken;  // it has become shorter
    hash.add(*piece);
    at += piece->size();
  }
  const auto seal = file.read(sealed, seal_bytes);
  if (!seal) return std::unexpected(seal.error());
  return *seal == hash.sum() ? Seal::sound : Seal::broken;
}

}  // namespace quorate::storage
