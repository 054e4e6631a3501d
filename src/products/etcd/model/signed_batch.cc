#include "etcd/model/signed_batch.h"

#include <utility>

#include "core/codec.h"
#include "crypto/sha256.h"

namespace quorate::models::etcd {
namespace {

constexpr std::size_t client_signature_bytes = 64;

std::string batch_name(const std::string& key, const Bytes& encoded) {
  return crypto::sha256(key + crypto::sha256(encoded.view()));
}

// The prefix keeps the signature from being valid for any other purpose.
std::string text_to_sign(const std::string& name) { return "quorate client batch 1:" + name; }

}  // namespace

std::optional<SignedBatch> SignedBatch::parse(const Bytes& signed_form) {
  const Bytes encoded = signed_form.slice(crypto::Key::size + client_signature_bytes);
  auto batch = codec::decode<Batch>(encoded);
  if (!batch || batch->commands.size() > most_batch_commands) return std::nullopt;
  const std::string key = signed_form.slice(0, crypto::Key::size).str();
  return SignedBatch{key, signed_form.slice(crypto::Key::size, client_signature_bytes),
                     batch_name(key, encoded), std::move(*batch)};
}

bool SignedBatch::genuine() const {
  const auto signer = crypto::Key::from_public(key);
  return signer && signer->verify(text_to_sign(name), signature.view());
}

SignedForm sign(const crypto::Key& key, const Batch& batch) {
  const Bytes encoded = codec::encode(batch);
  SignedForm made{batch_name(key.public_bytes(), encoded), key.public_bytes()};
  made.form.append(key.sign(text_to_sign(made.name))).append(encoded.view());
  return made;
}

}  // namespace quorate::models::etcd
