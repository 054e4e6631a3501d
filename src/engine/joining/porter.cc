#include "joining/porter.h"

#include <utility>

#include <spdlog/spdlog.h>

#include "core/one_line.h"
#include "crypto/key.h"
#include "runtime/keys.h"

namespace quorate::joining {
namespace {

using Kind = cluster::Verdict::Kind;

constexpr std::size_t most_applicants = 256;  // at a time

}  // namespace

std::string new_token() { return runtime::key_text(crypto::random_seed().substr(0, 16)); }

Porter::Porter(runtime::Node& node, cluster::Pool& pool, Terms terms)
    : node_(node),
      pool_(pool),
      terms_(std::move(terms)),
      enforcer_(node, pool, terms_.revocation_list, terms_.policy) {
  node_.links().answer_with([this](const std::string& question) { return answer(question); });
}

// An applicant that has not proven the token gets no proof in return, because it could try tokens against it.
std::string Porter::answer(const std::string& question) {
  const std::string& token = pool_.atlas().head().token;
  const auto asked = cluster::unseal_application(question, token);
  if (!asked) return {};
  const std::string& nonce = asked->content.nonce;
  if (asked->claims && !asked->proven)
    return cluster::seal({Kind::refused, "the cluster does not know this token: " + terms_.token_source},
                         nonce, {});
  const Request request{asked->content.machine, node_.links().asker(), asked->proven};
  return seal(judge(request), nonce, asked->proven ? token : std::string());
}

std::optional<cluster::Verdict> Porter::objection(const Request& request) {
  const auto refused = [](std::string words) { return cluster::Verdict{Kind::refused, std::move(words)}; };
  if (!request.has_token && (enforcer_.admits() == cluster::Admits::token || !request.visitor.certificate))
    return refused("the cluster wants a token: " + terms_.token_source);
  // A node that was admitted may ask once more, for the answer.
  if (enforcer_.admits() == cluster::Admits::nobody &&
      !pool_.atlas().has(cluster::id_of_key(request.machine.key)))
    return refused("the pool's policy admits no new node");
  const auto trust = enforcer_.screen(request.visitor);
  if (!trust) return refused(trust.error());
  if (cluster::has_stored_policy(pool_.atlas()) && !cluster::is_upgraded(request.machine))
    return refused("the pool has a policy, which only release 0.4 and later enforce: upgrade this node");
  if (*trust == net::Trust::granted) return std::nullopt;
  using Claim = net::Peers::Claim;
  const auto certified = node_.links().certified_as_node(
      request.visitor, request.machine.peer_urls, request.has_token ? Claim::believed : Claim::from_its_host);
  if (!certified) return refused(certified.error());
  return *certified ? std::nullopt : std::optional(cluster::Verdict());
}

cluster::Verdict Porter::judge(const Request& request) {
  const cluster::Machine& applicant = request.machine;
  if (!crypto::Key::from_public(applicant.key)) return {Kind::refused, "the node has no key"};
  if (auto against = objection(request)) return *std::move(against);
  // Only an operator may found a pool.
  if (!pool_.founded()) return {Kind::wait, "the cluster has no pool yet: `quorate node token` founds one"};
  const NodeId id = cluster::id_of_key(applicant.key);
  const cluster::Atlas& atlas = pool_.atlas();
  if (const cluster::NodeRow* row = atlas.node(id)) {
    if (row->duty == cluster::Duty::removed || row->machine.key != applicant.key)
      return {Kind::refused, "this node was removed: empty its data directory"};
    return {Kind::admitted, {}, node_.cluster(), terms_.cluster_name, seed_for(atlas, id)};
  }
  if (auto refusal = refusals_.extract(id)) return {Kind::wait, std::move(refusal.mapped())};
  if (under_way_.size() < most_applicants && under_way_.insert(id).second) admit(id, request);
  return {};
}

// This node's copy of the atlas may lack a new policy or a new token, so the request is judged again.
void Porter::admit(NodeId id, const Request& request) {
  using Outcome = std::expected<void, cluster::Refusal>;
  const auto ended = [this, id, alive = std::weak_ptr(alive_),
                      name = one_line(request.machine.name)](const Outcome& outcome) {
    if (alive.expired()) return;
    under_way_.erase(id);
    if (outcome) return spdlog::info("node {} ({:x}) has joined the pool", name, id.value);
    if (refusals_.size() >= most_applicants) refusals_.clear();
    refusals_[id] = outcome.error().words;
  };
  pool_.refresh([this, id, request, ended, alive = std::weak_ptr(alive_),
                 token = pool_.atlas().head().token](const Outcome& fresh) {
    if (alive.expired() || !fresh) return ended(fresh);
    if (request.has_token && token != pool_.atlas().head().token)
      return ended(std::unexpected(cluster::Refusal{true, "the token was renewed"}));
    if (const auto against = objection(request))
      return ended(std::unexpected(cluster::Refusal{true, against->words}));
    pool_.change(cluster::Admit{id, request.machine}, ended);
  });
}

}  // namespace quorate::joining
