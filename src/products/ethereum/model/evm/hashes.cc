#include "ethereum/model/evm/hashes.h"

#include <cstdlib>
#include <memory>

#include <nettle/sha3.h>
#include <secp256k1_recovery.h>

namespace quorate::models::ethereum {
namespace {

const unsigned char* unsigned_bytes(const Hash& hash) {
  return reinterpret_cast<const unsigned char*>(hash.bytes);
}

Address address_of(const secp256k1_pubkey& key) {
  char point[65];
  std::size_t size = sizeof point;
  secp256k1_ec_pubkey_serialize(secp256k1_context_static, reinterpret_cast<unsigned char*>(point), &size,
                                &key, SECP256K1_EC_UNCOMPRESSED);
  return Address::of(keccak({point + 1, 64}).view());
}

// The static context does nothing with secrets.
auto context_for_secrets() {
  return std::unique_ptr<secp256k1_context, void (*)(secp256k1_context*)>(
      secp256k1_context_create(SECP256K1_CONTEXT_NONE), &secp256k1_context_destroy);
}

}  // namespace

// Nettle has the permutation, and only SHA-3's padding around it.
Hash keccak(std::string_view text) {
  constexpr std::size_t rate = 136;
  sha3_state state{};
  const auto absorb = [&state](const char* block) {
    for (std::size_t i = 0; i < rate / 8; ++i) {
      std::uint64_t lane = 0;
      std::memcpy(&lane, block + 8 * i, 8);
      state.a[i] ^= lane;
    }
    sha3_permute(&state);
  };
  for (; text.size() >= rate; text.remove_prefix(rate)) absorb(text.data());
  char last[rate] = {};
  last[text.copy(last, rate)] = 1;
  last[rate - 1] = static_cast<char>(last[rate - 1] | 0x80);
  absorb(last);
  Hash hash;
  std::memcpy(hash.bytes, state.a, Hash::size);
  return hash;
}

bool Signature::low() const {
  return s <= Word(0x7fffffffffffffff, 0xffffffffffffffff, 0x5d576e7357a4501d, 0xdfe92f46681b20a0);
}

std::optional<Address> signer_of(const Hash& digest, const Signature& signature) {
  char compact[64];
  signature.r.store(compact);
  signature.s.store(compact + 32);
  secp256k1_ecdsa_recoverable_signature parsed;
  secp256k1_pubkey key;
  if (secp256k1_ecdsa_recoverable_signature_parse_compact(secp256k1_context_static, &parsed,
                                                          reinterpret_cast<unsigned char*>(compact),
                                                          signature.odd ? 1 : 0) == 0 ||
      secp256k1_ecdsa_recover(secp256k1_context_static, &key, &parsed, unsigned_bytes(digest)) == 0)
    return std::nullopt;
  return address_of(key);
}

std::optional<SecretKey> SecretKey::of(const Hash& secret) {
  if (secp256k1_ec_seckey_verify(secp256k1_context_static, unsigned_bytes(secret)) == 0) return std::nullopt;
  return SecretKey(secret);
}

Signature SecretKey::sign(const Hash& digest) const {
  const auto context = context_for_secrets();
  secp256k1_ecdsa_recoverable_signature made;
  if (secp256k1_ecdsa_sign_recoverable(context.get(), &made, unsigned_bytes(digest), unsigned_bytes(secret_),
                                       nullptr, nullptr) == 0)
    std::abort();  // only for a key that of() refuses
  char compact[64];
  int recovery = 0;
  secp256k1_ecdsa_recoverable_signature_serialize_compact(
      context.get(), reinterpret_cast<unsigned char*>(compact), &recovery, &made);
  return {Word::load(compact), Word::load(compact + 32), recovery % 2 != 0};
}

Address SecretKey::address() const {
  secp256k1_pubkey key;
  if (secp256k1_ec_pubkey_create(context_for_secrets().get(), &key, unsigned_bytes(secret_)) == 0)
    std::abort();
  return address_of(key);
}

}  // namespace quorate::models::ethereum
