#include "server/pool/porter.h"

#include <algorithm>
#include <utility>

#include <spdlog/spdlog.h>

#include "crypto/key.h"

namespace quorate::server {
namespace {

using Kind = cluster::Verdict::Kind;

constexpr std::size_t most_applicants = 256;  // at a time

}  // namespace

Porter::Porter(runtime::Node& node, cluster::Pool& pool, const Config& config)
    : node_(node), pool_(pool), config_(config) {
  node_.links().answer_with([this](const std::string& question) { return answer(question); });
}

// Whoever reaches the port at all has shown a certificate of the cluster's CA.
bool Porter::demands_certificates() const {
  return config_.peer_tls && config_.peer_tls->demands_certificates() && !config_.peer_tls->ca.empty() &&
         config_.make_peer_certificate.empty() &&
         std::ranges::all_of(config_.listen_peers, &net::Address::tls);
}

// Who has proven nothing gets no proof: he could try tokens against it.
std::string Porter::answer(const std::string& question) {
  const std::string& token = pool_.atlas().head().token;
  const auto asked = cluster::unseal_application(question, token);
  if (!asked) return {};
  const std::string& nonce = asked->content.nonce;
  if (asked->proven) return seal(judge(asked->content.machine), nonce, token);
  if (demands_certificates() && !asked->claims) return seal(judge(asked->content.machine), nonce, {});
  const std::string words =
      asked->claims ? "the cluster does not know this token" : "the cluster wants a token";
  return cluster::seal({Kind::refused, words + ": `quorate node token` prints it"}, nonce, {});
}

cluster::Verdict Porter::judge(const cluster::Machine& applicant) {
  if (!crypto::Key::from_public(applicant.key)) return {Kind::refused, "the node has no key"};
  // A certificate may be a client's, where one CA signs all. It takes root to found a pool.
  if (!pool_.founded()) return {Kind::wait, "the cluster has no pool yet: `quorate node token` founds one"};
  const NodeId id = cluster::id_of_key(applicant.key);
  const cluster::Atlas& atlas = pool_.atlas();
  if (const cluster::NodeRow* row = atlas.node(id)) {
    if (row->duty == cluster::Duty::removed || row->machine.key != applicant.key)
      return {Kind::refused, "this node was removed: empty its data directory"};
    return {Kind::admitted, {}, node_.cluster(), config_.cluster, seed_for(atlas, id)};
  }
  if (auto refusal = refusals_.extract(id)) return {Kind::wait, std::move(refusal.mapped())};
  if (under_way_.size() >= most_applicants || !under_way_.insert(id).second) return {};
  const auto ended = [this, id,
                      name = one_line(applicant.name)](const std::expected<void, cluster::Refusal>& outcome) {
    under_way_.erase(id);
    if (outcome) return spdlog::info("node {} ({:x}) has joined the pool", name, id.value);
    if (refusals_.size() >= most_applicants) refusals_.clear();
    refusals_[id] = outcome.error().words;
  };
  pool_.refresh([this, id, applicant, ended](const std::expected<void, cluster::Refusal>& fresh) {
    fresh ? pool_.change(cluster::Admit{id, applicant}, ended) : ended(fresh);
  });
  return {};
}

}  // namespace quorate::server
