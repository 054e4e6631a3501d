#include "ethereum/ledger/state_sum.h"

#include <nettle/chacha.h>

#include "crypto/digest.h"
#include "ethereum/ledger/abi.h"
#include "ethereum/model/rows.h"

namespace quorate::ledger {

void StateSum::count(std::string_view key, std::string_view value, int times) {
  if (value.empty()) return;
  const crypto::Digest seed = crypto::digest_of({model::sortable(key.size()), key, value});
  const std::uint8_t nonce[CHACHA_NONCE_SIZE] = {};
  chacha_ctx stream{};
  chacha_set_key(&stream, reinterpret_cast<const std::uint8_t*>(seed.data()));
  chacha_set_nonce(&stream, nonce);
  decltype(lanes_) row{};
  auto* bytes = reinterpret_cast<std::uint8_t*>(row.data());
  chacha_crypt(&stream, sizeof row, bytes, bytes);
  const std::uint16_t* from = row.data();
  for (std::uint16_t& lane : lanes_) lane = static_cast<std::uint16_t>(lane + times * *from++);
  bytes_ += static_cast<std::uint64_t>(times) * (key.size() + value.size());
}

Bytes StateSum::proof(std::string_view block) const {
  return Bytes::adopt(std::string(model::keccak(row().append(block)).view()) + model::sortable(bytes_));
}

std::uint64_t StateSum::bytes_in(const Bytes& proof) {
  return Word::of(proof.slice(Hash::size).view()).clamped();
}

std::string StateSum::row() const {
  return model::sortable(bytes_).append(reinterpret_cast<const char*>(lanes_.data()), sizeof lanes_);
}

StateSum StateSum::of_row(std::string_view row) {
  StateSum sum;
  sum.bytes_ = Word::of(row.substr(0, 8)).low();
  model::copy_padded(reinterpret_cast<char*>(sum.lanes_.data()), row, 8, sizeof sum.lanes_);
  return sum;
}

}  // namespace quorate::ledger
