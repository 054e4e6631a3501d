#include "joining/enforcer.h"

#include <algorithm>
#include <utility>

#include <spdlog/spdlog.h>

#include "core/one_line.h"
#include "tls/files.h"

namespace quorate::joining {
namespace {

using cluster::Policy;

// Every node keeps the notes of all others, so a list of a whole company's revocations must not be among
// them.
constexpr std::size_t most_noted_revocations = 4096;

std::expected<std::set<std::string>, std::string> revocations_to_note(const std::string& file) {
  auto revoked = tls::revoked_in(file);
  if (!revoked || revoked->size() <= most_noted_revocations) return revoked;
  return std::unexpected(fmt::format("{} revokes more than {} certificates", file, most_noted_revocations));
}

bool is_named(const net::Visitor& visitor, const Policy& policy) {
  if (!visitor.certificate) return false;
  return std::ranges::any_of(policy.names, [&](const std::string& name) {
    return name.starts_with(cluster::host_name_prefix)
               ? visitor.certificate->is_valid_for(name.substr(cluster::host_name_prefix.size()))
               : name == std::string(cluster::common_name_prefix) + visitor.certificate->common_name();
  });
}

std::string revocation_of(const net::Visitor& visitor, const Policy& policy) {
  const auto& shown = visitor.certificate;
  if (!shown ||
      !(policy.revoked.contains(shown->serial()) || policy.revoked.contains(shown->serial_at_issuer())))
    return {};
  return "the certificate '" + one_line(shown->common_name()) + "' is revoked";
}

std::string objection_to(const net::Visitor& visitor, const Policy& policy) {
  if (std::string revoked = revocation_of(visitor, policy); !revoked.empty()) return revoked;
  if (policy.names.empty() || is_named(visitor, policy)) return {};
  if (!visitor.certificate) return "the pool allows only certain certificates, and the link has none";
  return "the certificate '" + one_line(visitor.certificate->common_name()) +
         "' has none of the names that the pool allows";
}

}  // namespace

Policy policy_of(const std::optional<tls::Settings>& peer_tls, bool certificate_suffices) {
  Policy policy{.admits = certificate_suffices ? cluster::Admits::certificate : cluster::Admits::token};
  if (!peer_tls || !peer_tls->verify) return policy;
  const auto allow = [&policy](std::string_view prefix, std::vector<std::string> names,
                               const std::string& one) {
    if (!one.empty()) names.push_back(one);
    for (const std::string& name : names) policy.names.insert(std::string(prefix) + name);
  };
  allow(cluster::common_name_prefix, peer_tls->allowed_cns, peer_tls->allowed_cn);
  allow(cluster::host_name_prefix, peer_tls->allowed_hosts, peer_tls->allowed_host);
  if (peer_tls->crl.empty()) return policy;
  // The other nodes can not refuse what they are not told of. Then no certificate may be enough to join.
  const auto revoked = revocations_to_note(peer_tls->crl);
  if (revoked) policy.revoked = *revoked;
  if (!revoked) policy.admits = cluster::Admits::token;
  return policy;
}

std::string lockout_by(const Policy& policy, const cluster::Atlas& atlas, runtime::Node& node,
                       const std::optional<tls::Settings>& peer_tls) {
  std::vector<net::Visitor> all = node.links().visitors();
  net::Visitor& self = all.emplace_back(net::Visitor{.id = node.id()});
  if (peer_tls) {
    const auto own = tls::read_own_certificates(peer_tls->certificate, peer_tls->key, peer_tls->key_password);
    if (own && !own->empty()) self.certificate.emplace(own->front().certificate.get());
  }
  for (const net::Visitor& each : all) {
    const std::string why = atlas.has(each.id) ? objection_to(each, policy) : "";
    if (why.empty()) continue;
    return fmt::format("this would cut node {0} off: {1}. Give it a fitting certificate, or remove it first",
                       atlas.node(each.id)->machine.name, why);
  }
  return {};
}

Enforcer::Enforcer(runtime::Node& node, cluster::Pool& pool, std::string revocation_list, Policy own)
    : node_(node),
      pool_(pool),
      revocation_list_(std::move(revocation_list)),
      own_(std::move(own)),
      timer_(node.context()) {
  node_.links().screen_with([this](const net::Visitor& visitor) { return screen(visitor); });
  check_soon();
}

void Enforcer::check_soon() {
  timer_.expires_after(std::chrono::seconds(1));
  timer_.async_wait([this, alive = std::weak_ptr(alive_)](boost::system::error_code cancelled) {
    if (cancelled || alive.expired()) return;
    follow_revocation_list();
    follow_atlas();
    if (std::exchange(links_unchecked_, false)) node_.links().check_keys();
    check_soon();
  });
}

void Enforcer::follow_atlas() {
  const cluster::Atlas& atlas = pool_.atlas();
  if (std::exchange(version_, atlas.version()) == atlas.version()) return;
  auto stored = cluster::stored_policy(atlas);
  if (!stored) {  // the links stay, so that the pool can be repaired
    spdlog::error("{}; no node is admitted meanwhile", stored.error());
    stored = Policy{cluster::Admits::nobody, stored_.names, stored_.revoked};
  }
  Policy configured = cluster::configured_policy(atlas);
  links_unchecked_ = links_unchecked_ || *stored != stored_ || configured != configured_;
  stored_ = *std::move(stored);
  configured_ = std::move(configured);
}

// A list that can not be read leaves the former one in force, as it does for this node's own handshakes.
void Enforcer::follow_revocation_list() {
  if (revocation_list_.empty()) return;
  std::error_code missing;
  const auto written = std::filesystem::last_write_time(revocation_list_, missing);
  if (missing || std::exchange(list_written_, written) == written) return;
  const auto revoked = revocations_to_note(revocation_list_);
  if (revoked) {
    own_.revoked = *revoked;
  } else {
    spdlog::warn("{}. Other nodes of a pool are not told of it, so a new node needs the token",
                 revoked.error());
  }
  Policy noted = own_;
  if (!revoked) noted.admits = cluster::Admits::token;
  cluster::Machine machine = pool_.machine();
  cluster::note_policy(machine, noted);
  pool_.describe_as(std::move(machine));
}

cluster::Admits Enforcer::admits() {
  follow_atlas();
  return std::max({stored_.admits, configured_.admits, own_.admits});
}

// A configuration may list only the other nodes' names. So configured names decide who becomes a node, and
// never shut out one that the pool has.
std::expected<net::Trust, std::string> Enforcer::screen(const net::Visitor& visitor) {
  follow_atlas();
  const cluster::NodeRow* row = pool_.atlas().node(visitor.id);
  std::string why = objection_to(visitor, stored_);
  if (why.empty())
    why = row != nullptr ? revocation_of(visitor, configured_) : objection_to(visitor, configured_);
  if (!why.empty()) return std::unexpected(why);
  const bool known = row != nullptr && !visitor.key.empty() && row->machine.key == visitor.key;
  const bool named = is_named(visitor, stored_) || is_named(visitor, configured_);
  return known || named ? net::Trust::granted : net::Trust::by_certificate;
}

}  // namespace quorate::joining
