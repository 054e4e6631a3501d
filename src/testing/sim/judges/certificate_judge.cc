#include "sim/judges/certificate_judge.h"

#include <algorithm>
#include <bit>
#include <utility>

#include <fmt/format.h>

namespace quorate::sim {

namespace {

std::string where_endorsed(const witness::Endorsed& endorsed) {
  return fmt::format("view {}, phase {}{}", endorsed.view.value, endorsed.phase,
                     endorsed.first.none() ? "" : ", slot " + to_string(endorsed.first));
}

}  // namespace

// What was under way is lost, unless the records have it.
void CertificateJudge::started(NodeId node, std::span<const Write> records, const Membership& members) {
  if (voters_ == 0) voters_ = check::voters(members);
  witness::Pledges pledges;
  witness_->written(records, pledges);
  keep(node, pledges);
  Signer& signer = signers_[node];
  signer.under_way.clear();
  signer.written = signer.durable;
}

void CertificateJudge::wrote(NodeId node, Ticket ticket, std::span<const Write> writes) {
  witness::Pledges pledges;
  witness_->written(writes, pledges);
  if (pledges.empty()) return;
  Signer& signer = signers_[node];
  for (const auto& pledge : pledges) {
    if (const auto* endorsed = std::get_if<witness::Endorsed>(&pledge))
      judge_new(node, signer.written, *endorsed);
    add(signer.written, pledge);
  }
  signer.under_way.emplace_back(ticket, std::move(pledges));
}

void CertificateJudge::judge_new(NodeId node, const Bound& bound, const witness::Endorsed& endorsed) {
  const auto fail = [&](const char* property, const char* what) {
    verdict_->fail(property, fmt::format("node {} endorses a value in {}, {}", node.value,
                                         where_endorsed(endorsed), what));
  };
  for (std::uint64_t i = 0; i < endorsed.slots; ++i) {
    const Index slot = endorsed.first + i;
    if (const auto before = bound.digests.find({slot, endorsed.phase, endorsed.view});
        before != bound.digests.end()) {
      if (before->second != endorsed.digest) return fail("one endorsement", "and another one before");
      continue;
    }
    if (endorsed.view < bound.view) return fail("left view", "and has left that view");
    if (endorsed.phase != 0 && !certified({slot, endorsed.phase - 1, endorsed.view}, &endorsed.digest))
      return fail("certificate", "and no quorum has done so durably in the phase before");
  }
}

void CertificateJudge::add(Bound& bound, const witness::Pledge& pledge) {
  if (const auto* promised = std::get_if<witness::Promised>(&pledge))
    bound.view = std::max(bound.view, Epoch(promised->ballot.round));
  const auto* endorsed = std::get_if<witness::Endorsed>(&pledge);
  for (std::uint64_t i = 0; endorsed != nullptr && i < endorsed->slots; ++i)
    bound.digests.try_emplace({endorsed->first + i, endorsed->phase, endorsed->view}, endorsed->digest);
}

void CertificateJudge::keep(NodeId node, const witness::Pledges& pledges) {
  for (const auto& pledge : pledges) {
    add(signers_[node].durable, pledge);
    const auto* endorsed = std::get_if<witness::Endorsed>(&pledge);
    for (std::uint64_t i = 0; endorsed != nullptr && i < endorsed->slots; ++i)
      tallies_[{endorsed->first + i, endorsed->phase, endorsed->view}][endorsed->digest] |=
          check::set_of(node);
  }
}

void CertificateJudge::durable(NodeId node, Ticket upto) {
  auto& under_way = signers_[node].under_way;
  for (; !under_way.empty() && under_way.front().first <= upto; under_way.pop_front())
    keep(node, under_way.front().second);
}

void CertificateJudge::sends(NodeId node, const Bytes& message) {
  witness::Pledges pledges;
  witness_->told(message, pledges);
  for (const auto& pledge : pledges) {
    if (signers_[node].forgetful) {
      return verdict_->fail(
          "forgotten votes",
          fmt::format("node {} votes in a generation that had begun when it lost its log", node.value));
    }
    const Bound& durable = signers_[node].durable;
    std::string forgettable;
    if (const auto* promised = std::get_if<witness::Promised>(&pledge)) {
      if (Epoch(promised->ballot.round) > durable.view)
        forgettable = fmt::format("has left the views before {}", promised->ballot.round);
    } else if (const auto* endorsed = std::get_if<witness::Endorsed>(&pledge)) {
      const auto kept = durable.digests.find({endorsed->first, endorsed->phase, endorsed->view});
      if (kept == durable.digests.end() || kept->second != endorsed->digest)
        forgettable = "endorses a value in " + where_endorsed(*endorsed);
    }
    if (forgettable.empty()) continue;
    verdict_->fail("durable endorsement",
                   fmt::format("node {} says that it {}, and would know nothing of it if it crashed now",
                               node.value, forgettable));
  }
}

// For this value; for any, without one.
bool CertificateJudge::certified(const Place& place, const std::string* digest) const {
  const auto tally = tallies_.find(place);
  if (tally == tallies_.end()) return false;
  // Counted here, so that a wrong formula in the protocols shows.
  const int n = std::popcount(voters_);
  const int quorum = n - (n - 1) / 3;
  return std::ranges::any_of(tally->second, [&](const auto& value) {
    return (digest == nullptr || value.first == *digest) && std::popcount(value.second & voters_) >= quorum;
  });
}

// In that view or in later ones: an entry keeps the view in which it was first proposed.
bool CertificateJudge::decided(Index slot, Epoch from) const {
  const witness::Nature& nature = witness_->nature();
  const auto last_phase = static_cast<std::uint8_t>(nature.phases - 1);
  for (auto at = tallies_.lower_bound({slot, last_phase, from});
       at != tallies_.end() && std::get<Index>(at->first) == slot; ++at) {
    std::uint64_t views = 0;
    while (views < nature.views_in_a_row && certified({slot, last_phase, std::get<Epoch>(at->first) + views}))
      ++views;
    if (views == nature.views_in_a_row) return true;
  }
  return false;
}

void CertificateJudge::committed(const Entry& entry) {
  if (decided(entry.index, entry.epoch) || decided(Index(), entry.epoch)) return;
  verdict_->fail("certificate", fmt::format("entry {} of view {} is committed, and too few have endorsed it "
                                            "durably",
                                            entry.index.value, entry.epoch.value));
}

}  // namespace quorate::sim
