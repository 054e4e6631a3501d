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
    : node_(node), pool_(pool), terms_(std::move(terms)) {
  node_.links().answer_with([this](const std::string& question) { return answer(question); });
}

// Who has proven nothing gets no proof: he could try tokens against it.
std::string Porter::answer(const std::string& question) {
  const std::string& token = pool_.atlas().head().token;
  const auto asked = cluster::unseal_application(question, token);
  if (!asked) return {};
  const std::string& nonce = asked->content.nonce;
  if (asked->proven) return seal(judge(asked->content.machine), nonce, token);
  if (terms_.certificate_suffices && !asked->claims) return seal(judge(asked->content.machine), nonce, {});
  const std::string words =
      asked->claims ? "the cluster does not know this token" : "the cluster wants a token";
  return cluster::seal({Kind::refused, words + ": " + terms_.token_source}, nonce, {});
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
    return {Kind::admitted, {}, node_.cluster(), terms_.cluster_name, seed_for(atlas, id)};
  }
  if (auto refusal = refusals_.extract(id)) return {Kind::wait, std::move(refusal.mapped())};
  if (under_way_.size() >= most_applicants || !under_way_.insert(id).second) return {};
  const auto ended = [this, id, alive = std::weak_ptr(alive_),
                      name = one_line(applicant.name)](const std::expected<void, cluster::Refusal>& outcome) {
    if (alive.expired()) return;
    under_way_.erase(id);
    if (outcome) return spdlog::info("node {} ({:x}) has joined the pool", name, id.value);
    if (refusals_.size() >= most_applicants) refusals_.clear();
    refusals_[id] = outcome.error().words;
  };
  pool_.refresh([&pool = pool_, id, applicant, ended](const std::expected<void, cluster::Refusal>& fresh) {
    fresh ? pool.change(cluster::Admit{id, applicant}, ended) : ended(fresh);
  });
  return {};
}

}  // namespace quorate::joining
