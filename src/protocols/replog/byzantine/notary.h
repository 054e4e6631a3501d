// Who signs what, and which proofs convince. Each signature is good for one purpose in one log: that of a
// keyspace, from where this protocol took it over.
//
// With n members f = (n - 1) / 3 of them may lie, and n - f are a quorum: two quorums have f + 1 members in
// common. n need not be 3f + 1.
#pragma once

#include <array>
#include <memory>
#include <vector>

#include "core/byzantine_log.h"
#include "core/codec.h"
#include "core/keyring.h"
#include "replog/byzantine/messages.h"

namespace quorate::byzantine {

enum class Purpose : std::uint8_t { request, order, checkpoint, state, view_change, new_view };

[[nodiscard]] Digest digest_of(const Bytes& value);
[[nodiscard]] Digest digest_of(const Foundation& foundation);
template <class T>
[[nodiscard]] Digest digest_unsigned(T signed_one) {
  signed_one.signature = {};
  return digest_of(codec::encode(signed_one));
}

class Notary {
 public:
  Notary(NodeId self, std::vector<NodeId> replicas, std::shared_ptr<const Keyring> keys, Bytes domain,
         Index begins);

  [[nodiscard]] const std::vector<NodeId>& replicas() const { return replicas_; }
  [[nodiscard]] std::size_t faults() const;  // f
  [[nodiscard]] std::size_t quorum() const;  // n - f
  [[nodiscard]] bool knows(NodeId node) const;

  void sign(Request& request) const;
  [[nodiscard]] Bytes sign_state(const Digest& foundation) const;

  [[nodiscard]] bool genuine(const Request& request) const;  // its client may be a learner
  [[nodiscard]] bool genuine(NodeId node, const Testimony& testimony) const;
  [[nodiscard]] bool proves(const Founded& founded) const;

  // The signatures that `look` asks about. They all pass unchecked, so `look` must change nothing.
  template <class Look>
  [[nodiscard]] std::vector<byzantine_log::Claim> claims_of(const Look& look) const {
    std::vector<byzantine_log::Claim> claims;
    claims_ = &claims;
    look();
    claims_ = nullptr;
    return claims;
  }

 protected:
  [[nodiscard]] Index begins() const { return begins_; }
  [[nodiscard]] Bytes sign(Purpose purpose, const Digest& what) const;
  [[nodiscard]] bool signed_by(NodeId node, Purpose purpose, const Digest& what,
                               const Bytes& signature) const;
  // So many, each once.
  [[nodiscard]] bool signed_by(std::size_t count, const std::vector<Signature>& signatures, Purpose purpose,
                               const Digest& what) const;

 private:
  // A signature that this notary made or verified. Votes come back in certificates, and certificates in view
  // changes, so this cache saves most verifications.
  struct Cached {
    NodeId node;
    Purpose purpose{};
    std::uint8_t size = 0;  // of the signature
    std::array<char, 32> what{};
    std::array<char, 64> signature{};
  };
  [[nodiscard]] bool verify(NodeId node, Purpose purpose, const Digest& what, const Bytes& signature) const;
  [[nodiscard]] Bytes statement(Purpose purpose, const Digest& what) const;
  [[nodiscard]] Cached& place_of(NodeId node, const Digest& what) const;
  [[nodiscard]] std::string_view cached(NodeId node, Purpose purpose, const Digest& what) const;  // or empty
  void cache(NodeId node, Purpose purpose, const Digest& what, const Bytes& signature) const;

  NodeId self_;
  std::vector<NodeId> replicas_;  // sorted
  std::shared_ptr<const Keyring> keys_;
  Bytes domain_;
  Index begins_;  // the log, behind this index
  mutable std::vector<Cached> cache_;
  mutable std::vector<byzantine_log::Claim>* claims_ = nullptr;  // within claims_of()
};

}  // namespace quorate::byzantine
