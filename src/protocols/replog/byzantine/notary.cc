#include "replog/byzantine/notary.h"

#include <algorithm>
#include <utility>

#include "crypto/sha256.h"
#include "quorum/quorum.h"

namespace quorate::byzantine {
namespace {

struct Statement {
  Bytes domain;
  Index begins;
  Purpose purpose{};
  Digest what;
};
BOOST_DESCRIBE_STRUCT(Statement, (), (domain, begins, purpose, what))

}  // namespace

Digest digest_of(const Bytes& value) { return crypto::sha256(value.view()); }
Digest digest_of(const Foundation& foundation) { return digest_of(codec::encode(foundation)); }

Notary::Notary(NodeId self, std::vector<NodeId> replicas, std::shared_ptr<const Keyring> keys, Bytes domain,
               Index begins)
    : self_(self),
      replicas_(std::move(replicas)),
      keys_(std::move(keys)),
      domain_(std::move(domain)),
      begins_(begins) {
  std::ranges::sort(replicas_);
}

std::size_t Notary::faults() const { return quorum::byzantine_faults(replicas_.size()); }
std::size_t Notary::quorum() const { return quorum::byzantine_quorum(replicas_.size()); }
bool Notary::knows(NodeId node) const { return std::ranges::binary_search(replicas_, node); }

Notary::Cached& Notary::place_of(NodeId node, const Digest& what) const {
  constexpr std::size_t places = 509;
  cache_.resize(places);
  std::uint64_t hash = node.value;
  for (const char byte : std::string_view(what).substr(0, 4))
    hash = (hash * 257) + static_cast<unsigned char>(byte);
  return cache_[hash % places];
}

std::string_view Notary::cached(NodeId node, Purpose purpose, const Digest& what) const {
  const Cached& place = place_of(node, what);
  const bool same = place.node == node && place.purpose == purpose &&
                    std::string_view(place.what.data(), place.what.size()) == what;
  return {place.signature.data(), same ? place.size : 0U};
}

void Notary::cache(NodeId node, Purpose purpose, const Digest& what, const Bytes& signature) const {
  Cached& place = place_of(node, what);
  if (what.size() != place.what.size() || signature.size() > place.signature.size()) return;
  place = {node, purpose, static_cast<std::uint8_t>(signature.size()), {}, {}};
  std::ranges::copy(what, place.what.begin());
  std::ranges::copy(signature.view(), place.signature.begin());
}

Bytes Notary::statement(Purpose purpose, const Digest& what) const {
  return codec::encode(Statement{domain_, begins_, purpose, what});
}

Bytes Notary::sign(Purpose purpose, const Digest& what) const {
  if (const auto known = cached(self_, purpose, what); !known.empty()) return Bytes::copy(known);
  Bytes signature = keys_->sign(self_, statement(purpose, what).view());
  cache(self_, purpose, what, signature);
  return signature;
}
bool Notary::signed_by(NodeId node, Purpose purpose, const Digest& what, const Bytes& signature) const {
  return knows(node) && verify(node, purpose, what, signature);
}
bool Notary::verify(NodeId node, Purpose purpose, const Digest& what, const Bytes& signature) const {
  if (signature.empty()) return false;
  if (signature == cached(node, purpose, what)) return true;
  if (claims_ != nullptr) {
    claims_->push_back({node, statement(purpose, what), signature});
    return true;
  }
  if (!keys_->verify(node, statement(purpose, what).view(), signature)) return false;
  cache(node, purpose, what, signature);
  return true;
}
bool Notary::signed_by(std::size_t count, const std::vector<Signature>& signatures, Purpose purpose,
                       const Digest& what) const {
  if (signatures.size() < count || signatures.size() > replicas_.size()) return false;
  return std::ranges::all_of(signatures, [&](const Signature& each) {
    const bool once = std::ranges::count(signatures, each.node, &Signature::node) == 1;
    return once && signed_by(each.node, purpose, what, each.signature);
  });
}

void Notary::sign(Request& request) const {
  request.signature = sign(Purpose::request, digest_unsigned(request));
}
Bytes Notary::sign_state(const Digest& foundation) const { return sign(Purpose::state, foundation); }

bool Notary::genuine(const Request& request) const {
  return verify(request.id.client, Purpose::request, digest_unsigned(request), request.signature);
}
bool Notary::genuine(NodeId node, const Testimony& testimony) const {
  return signed_by(node, Purpose::state, testimony.foundation, testimony.signature);
}
bool Notary::proves(const Founded& founded) const {
  return founded.foundation.index > begins_ &&
         signed_by(faults() + 1, founded.signatures, Purpose::state, digest_of(founded.foundation));
}

}  // namespace quorate::byzantine
