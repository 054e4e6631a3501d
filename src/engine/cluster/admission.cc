#include "cluster/admission.h"

#include <algorithm>
#include <array>

#include <openssl/crypto.h>
#include <openssl/hmac.h>

#include "core/codec.h"
#include "crypto/sha256.h"

namespace quorate::cluster {
namespace {

constexpr std::size_t nodes_of_a_seed = 16;  // it must fit into one frame of a handshake

struct Sealed {
  std::string kind{};
  Bytes content{};
  std::string proof{};
};
BOOST_DESCRIBE_STRUCT(Sealed, (), (kind, content, proof))

// A proof covers the kind, so that an application can not be passed off as a verdict.
std::string proof_of(const Sealed& sealed, const std::string& nonce, const std::string& token) {
  if (token.empty()) return {};
  const Bytes text = codec::encode(Sealed{sealed.kind, sealed.content, nonce});
  std::array<unsigned char, EVP_MAX_MD_SIZE> mac{};
  unsigned size = 0;
  HMAC(EVP_sha256(), token.data(), static_cast<int>(token.size()),
       reinterpret_cast<const unsigned char*>(text.data()), text.size(), mac.data(), &size);
  return {mac.begin(), mac.begin() + size};
}

std::string seal_as(const char* kind, Bytes content, const std::string& nonce, const std::string& token) {
  Sealed sealed{kind, std::move(content)};
  sealed.proof = proof_of(sealed, nonce, token);
  return codec::encode(sealed).str();
}

template <class T>
std::optional<Unsealed<T>> unseal_as(const char* kind, const std::string& bytes, const std::string& nonce,
                                     const std::string& token) {
  const auto sealed = codec::decode<Sealed>(Bytes::copy(bytes));
  if (!sealed || sealed->kind != kind) return std::nullopt;
  auto content = codec::decode<T>(sealed->content);
  if (!content) return std::nullopt;
  const std::string right = proof_of(*sealed, nonce, token);
  const bool proven = !right.empty() && right.size() == sealed->proof.size() &&
                      CRYPTO_memcmp(right.data(), sealed->proof.data(), right.size()) == 0;
  return Unsealed<T>{*std::move(content), proven, !sealed->proof.empty()};
}

}  // namespace

// 48 bits: short to read, and never the id of a seat.
NodeId id_of_key(const std::string& key) {
  std::uint64_t id = 0;
  for (const char byte : crypto::sha256(key).substr(0, 6)) id = id << 8U | static_cast<unsigned char>(byte);
  return NodeId(id | 1ULL << 47U);
}

// The directory's nodes come first: some of them are up, or the newcomer had not been admitted.
Delta seed_for(const Atlas& atlas, NodeId newcomer) {
  const Head& head = atlas.head();
  Delta seed{.head = {head.pool, charter_version, head.heartbeat, head.election_timeout}};
  const auto add = [&](NodeId id) {
    if (seed.nodes.size() == nodes_of_a_seed || !atlas.has(id) ||
        std::ranges::count(seed.nodes, id, &NodeRow::id) != 0)
      return;
    seed.nodes.push_back(*atlas.node(id));
    seed.nodes.back().machine.listens.clear();
  };
  add(newcomer);
  if (const KeyspaceRow* directory = atlas.keyspace(directory_serial)) {
    for (const Seat& seat : directory->seats) add(atlas.node_of(seat.id));
  }
  for (const auto& [id, row] : atlas.nodes()) add(id);
  return seed;
}

std::string seal(const Application& application, const std::string& token) {
  return seal_as("application", codec::encode(application), {}, token);
}

std::string seal(const Verdict& verdict, const std::string& nonce, const std::string& token) {
  return seal_as("verdict", codec::encode(verdict), nonce, token);
}

std::optional<Unsealed<Application>> unseal_application(const std::string& bytes, const std::string& token) {
  return unseal_as<Application>("application", bytes, {}, token);
}

std::optional<Unsealed<Verdict>> unseal_verdict(const std::string& bytes, const std::string& nonce,
                                                const std::string& token) {
  return unseal_as<Verdict>("verdict", bytes, nonce, token);
}

}  // namespace quorate::cluster
