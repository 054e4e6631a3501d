// Whether a certificate is a node's. One CA often signs the certificates of nodes and of clients, so its
// signature does not tell. A node's certificate is one that the others accept when they dial the node: it may
// be used by a server, and it is valid for the node's host.
#include <algorithm>
#include <utility>

#include <poll.h>

#include "core/one_line.h"
#include "net/lookup.h"
#include "net/peer.h"
#include "net/peers.h"

namespace quorate::net {
namespace {

// The same text for each spelling of an address, and for all loopback addresses.
std::string machine_at(boost::asio::ip::address address) {
  namespace ip = boost::asio::ip;
  if (address.is_v6() && address.to_v6().is_v4_mapped())
    address = ip::make_address_v4(ip::v4_mapped, address.to_v6());
  return address.is_loopback() ? "loopback" : address.to_string();
}

std::optional<std::string> machine_at_literal(const std::string& host) {
  boost::system::error_code is_a_name;
  const auto address = boost::asio::ip::make_address(host, is_a_name);
  return is_a_name ? std::nullopt : std::optional(machine_at(address));
}

std::vector<std::string> hosts_in(const std::vector<std::string>& urls) {
  std::vector<std::string> hosts;
  for (const std::string& url : urls) {
    if (const auto address = parse_address(url)) hosts.push_back(address->host);
  }
  return hosts;
}

bool certifies(const tls::ShownCertificate& certificate, const std::string& host,
               const tls::Settings& rules) {
  return certificate.is_valid_for(host) ||
         (rules.host_check == tls::HostCheck::or_common_name && certificate.common_name() == host);
}

}  // namespace

std::optional<bool> Origins::comes_from(const std::string& remote, const std::string& host) {
  const auto source = parse_address(remote);
  const auto machine = source ? machine_at_literal(source->host) : std::nullopt;
  if (!machine) return false;
  if (const auto literal = machine_at_literal(host)) return *literal == *machine;
  const auto* addresses = addresses_of_name(host);
  return addresses == nullptr ? std::nullopt : std::optional(std::ranges::count(*addresses, *machine) != 0);
}

const std::vector<std::string>* Origins::addresses_of_name(const std::string& host) {
  constexpr std::size_t most_names = 64;  // a wildcard certificate fits any number, and each takes a thread
  constexpr std::chrono::seconds kept_for{10};
  const auto now = std::chrono::steady_clock::now();
  for (auto& [text, name] : names_) {
    pollfd ended{.fd = name.lookup ? name.lookup->descriptor() : -1, .events = POLLIN, .revents = 0};
    if (!name.lookup || ::poll(&ended, 1, 0) != 1) continue;
    if (const auto found = std::exchange(name.lookup, nullptr)->take()) {
      for (const auto& address : *found) name.addresses.push_back(machine_at(address));
    }
    name.expires = now + kept_for;
  }
  std::erase_if(names_, [now](const auto& each) { return !each.second.lookup && each.second.expires < now; });
  if (const auto known = names_.find(host); known != names_.end())
    return known->second.lookup ? nullptr : &known->second.addresses;
  if (names_.size() >= most_names) return nullptr;
  if (auto lookup = Lookup::of(host)) names_[host].lookup = *std::move(lookup);
  return nullptr;
}

Visitor Peers::visitor_at(Connection& connection, NodeId id) {
  return {id, connection.handshake().key, connection.certificate(), connection.remote()};
}

std::vector<Visitor> Peers::visitors() const {
  std::vector<Visitor> all;
  for (const auto& [id, peer] : peers_) {
    if (peer->in) all.push_back(visitor_at(*peer->in, id));
    if (peer->out_ready) all.push_back(visitor_at(*peer->out, id));
  }
  return all;
}

// With allowed names the operator has said whose certificates count, and the handshake has enforced that.
// Where hosts are not checked, or a peer needs no certificate, there is nothing to tell certificates apart
// by.
bool Peers::tells_certificates_apart() const {
  if (!config_.accept_tls || !config_.dial_tls || !config_.dial_tls->settings().verify) return false;
  const tls::Settings& rules = config_.accept_tls->settings();
  return rules.demands_certificates() && rules.host_check != tls::HostCheck::none &&
         rules.allowed_cn.empty() && rules.allowed_cns.empty() && rules.allowed_host.empty() &&
         rules.allowed_hosts.empty();
}

Peers::Certified Peers::certified_as_node(const Visitor& visitor, const std::vector<std::string>& urls,
                                          Claim claim) {
  if (!visitor.certificate || !tells_certificates_apart()) return true;
  const tls::ShownCertificate& certificate = *visitor.certificate;
  const tls::Settings& rules = config_.accept_tls->settings();
  const auto refuse = [&](const std::string& why) {
    return std::unexpected("the certificate '" + one_line(certificate.common_name()) +
                           "' is not a node's: " + why);
  };
  // Nodes that dial with a second certificate may have made that one for clients only.
  const bool dials_apart = config_.dial_tls->settings().certificate != rules.certificate;
  if (!certificate.fits_a_server() && !(dials_apart && claim == Claim::from_its_host))
    return refuse("its extendedKeyUsage lacks serverAuth");
  const auto is_certified = [&](const std::string& host) { return certifies(certificate, host, rules); };
  if (std::ranges::any_of(hosts_in(config_.peer_urls), is_certified)) return true;
  for (const auto& [id, peer] : peers_) {
    if (peer->wanted && std::ranges::any_of(peer->addresses, is_certified, &Address::host)) return true;
  }
  std::vector<std::string> own = claim == Claim::none ? std::vector<std::string>() : hosts_in(urls);
  std::erase_if(own, std::not_fn(is_certified));
  if (own.empty()) return refuse("its subjectAltName does not have the node's host");
  if (claim == Claim::believed) return true;
  bool pending = false;
  for (const std::string& host : own) {
    const auto from_there = origins_.comes_from(visitor.remote, host);
    if (from_there == true) return true;
    pending = pending || !from_there;
  }
  if (pending) return false;
  return refuse("it is for the host " + one_line(own.front()) + ", and the connection comes from elsewhere");
}

std::optional<Refuse> Peers::wrong_certificate(Connection& connection, const Hello& hello) {
  const Visitor visitor = visitor_at(connection, hello.from);
  const auto trust = screen_ ? screen_(visitor) : Trust::by_certificate;
  if (!trust) return Refuse{Refusal::key, trust.error()};
  if (*trust == Trust::granted) return std::nullopt;
  const auto known = peers_.find(hello.from);
  const bool member = known != peers_.end() && known->second->wanted;
  // Whoever answers at the member's address has shown a certificate for that address. It may dial with
  // another.
  if (member && !visitor.key.empty() && visitor.key == known->second->key_at_its_address) return std::nullopt;
  // A node that this one does not know may be a new member. A pool tells of its new nodes by itself.
  const bool may_be_new = !member && !handler_.hosted().pooled;
  const Certified certified =
      certified_as_node(visitor, hello.peer_urls, may_be_new ? Claim::from_its_host : Claim::none);
  if (!certified) return Refuse{Refusal::key, certified.error()};
  if (!*certified) return Refuse{Refusal::busy, "the host in its certificate is being looked up"};
  return std::nullopt;
}

std::optional<std::string> Peers::unwelcome(Connection& connection, NodeId id, bool dialled) {
  if (auto wrong = handler_.wrong_key(id, connection.handshake().key, dialled)) return wrong;
  const auto trust = screen_ ? screen_(visitor_at(connection, id)) : Trust::by_certificate;
  return trust ? std::nullopt : std::optional(trust.error());
}

}  // namespace quorate::net
