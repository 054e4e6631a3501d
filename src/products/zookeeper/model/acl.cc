#include "zookeeper/model/acl.h"

#include <algorithm>
#include <charconv>

#include <arpa/inet.h>
#include <openssl/evp.h>

#include "zookeeper/model/jute.h"
#include "zookeeper/model/znode_model.h"

namespace quorate::models::znode {

namespace {

const Identity anyone{"world", "anyone"};

// The bytes of an IPv4 or IPv6 address; none if it is neither.
std::string address_bytes(std::string_view text) {
  const std::string address(text);
  const int family = text.find(':') == std::string_view::npos ? AF_INET : AF_INET6;
  std::string bytes(family == AF_INET ? sizeof(in_addr) : sizeof(in6_addr), '\0');
  if (inet_pton(family, address.c_str(), bytes.data()) != 1) bytes.clear();
  return bytes;
}

struct Network {
  std::string address;  // empty: it is none
  std::size_t bits = 0;
};

Network parse_network(std::string_view text) {
  const std::size_t slash = text.find('/');
  Network network{address_bytes(text.substr(0, slash))};
  network.bits = network.address.size() * 8;
  if (slash == std::string_view::npos) return network;
  const std::string_view digits = text.substr(slash + 1);
  std::size_t bits = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), bits);
  if (error != std::errc() || end != digits.data() + digits.size() || bits > network.bits) return {};
  network.bits = bits;
  return network;
}

// What an access list may name beside "auth" and anyone.
bool is_valid(const Identity& identity) {
  const auto& [scheme, id] = identity;
  if (scheme == "digest") return std::ranges::count(id, ':') == 1 && !id.ends_with(':');
  if (scheme == "ip") return !parse_network(id).address.empty();
  return (scheme == "x509" || scheme == "sasl") && !id.empty();
}

// Everybody has an address; it proves nothing.
bool is_proven(const Identity& identity) {
  return identity.scheme == "digest" || identity.scheme == "x509" || identity.scheme == "sasl";
}

bool names(const Identity& listed, const Identity& who) {
  if (listed.scheme != who.scheme) return false;
  return listed.scheme == "ip" ? network_contains(listed.id, who.id) : listed.id == who.id;
}

}  // namespace

StoredAcl store_acl(const std::vector<Acl>& list) {
  if (list.size() == 1 && list.front() == Acl{permission::all, anyone}) return {};
  return jute::encode(list);
}

std::vector<Acl> load_acl(std::string_view stored) {
  if (stored.empty()) return {{permission::all, anyone}};
  return jute::decode<std::vector<Acl>>(stored).value_or(std::vector<Acl>());
}

std::optional<StoredAcl> accept_acl(const std::vector<Acl>& wanted, const std::vector<Identity>& identities) {
  std::vector<Acl> list;
  for (auto entry = wanted.begin(); entry != wanted.end(); ++entry) {
    if (std::find(wanted.begin(), entry, *entry) != entry) continue;
    if (entry->identity == anyone || is_valid(entry->identity)) {
      list.push_back(*entry);
      continue;
    }
    if (entry->identity.scheme != "auth") return std::nullopt;
    const std::size_t before = list.size();
    for (const Identity& identity : identities) {
      if (is_proven(identity)) list.push_back({entry->permissions, identity});
    }
    if (list.size() == before) return std::nullopt;
  }
  if (list.empty()) return std::nullopt;
  return store_acl(list);
}

bool allows(std::string_view stored, std::int32_t permissions, const std::vector<Identity>& identities) {
  if (stored.empty()) return true;
  if (std::ranges::find(identities, "super", &Identity::scheme) != identities.end()) return true;
  const std::vector<Acl> list = load_acl(stored);
  if (list.empty()) return true;
  return std::ranges::any_of(list, [&](const Acl& entry) {
    if ((entry.permissions & permissions) == 0) return false;
    return entry.identity == anyone ||
           std::ranges::any_of(identities, [&](const Identity& who) { return names(entry.identity, who); });
  });
}

bool network_contains(std::string_view network, std::string_view address) {
  const Network net = parse_network(network);
  const std::string other = address_bytes(address);
  if (net.address.empty() || other.size() != net.address.size()) return false;
  const std::size_t whole = net.bits / 8;
  if (net.address.compare(0, whole, other, 0, whole) != 0) return false;
  if (net.bits % 8 == 0) return true;
  const auto difference = static_cast<unsigned>(net.address[whole] ^ other[whole]) & 0xffU;
  return difference >> (8 - net.bits % 8) == 0;
}

Identity digest_identity(std::string_view user_and_password, const char* algorithm) {
  unsigned char hash[EVP_MAX_MD_SIZE];
  std::size_t size = 0;
  // A system may forbid an algorithm. The client then proves what no access list can name.
  if (EVP_Q_digest(nullptr, algorithm, nullptr, user_and_password.data(), user_and_password.size(), hash,
                   &size) != 1)
    return {"digest", ":"};
  unsigned char text[2 * EVP_MAX_MD_SIZE];
  const int length = EVP_EncodeBlock(text, hash, static_cast<int>(size));
  std::string id(user_and_password.substr(0, user_and_password.find(':')));
  id.push_back(':');
  id.append(reinterpret_cast<const char*>(text), static_cast<std::size_t>(length));
  return {"digest", std::move(id)};
}

}  // namespace quorate::models::znode
