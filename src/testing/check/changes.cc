#include "check/changes.h"

#include <algorithm>
#include <utility>

#include "check/electorate.h"

namespace quorate::check {

namespace {

std::string names(const std::vector<Member>& members) {
  std::string text;
  for (const Member& member : members) {
    text += (text.empty() ? "" : ",") + to_string(member.id);
    if (member.role == Role::learner) text += " (learner)";
  }
  return text;
}

}  // namespace

std::optional<std::string> Changes::committed(Index index, Epoch epoch, const Membership& membership) {
  committed_.push_back(membership.members);
  if (const auto told = told_.extract(index);
      told && (told.mapped().epoch != epoch || !same_members(told.mapped().members, membership.members)))
    return "the change to members " + names(told.mapped().members) + " was told as done, and at its index " +
           to_string(index) + " members " + names(membership.members) + " are committed";
  if (committed_.size() == 1 || explained(committed_.size() - 1)) return std::nullopt;
  return "members " + names(membership.members) + " are committed at index " + to_string(index) +
         ", for which nobody asked who was not refused";
}

std::optional<std::string> Changes::next_generation(const LogCopies& copies) {
  copies_ = &copies;
  if (told_.empty()) return std::nullopt;
  return "the change to members " + names(told_.begin()->second.members) +
         " was told as done, and its generation ends without it";
}

std::size_t Changes::asked(std::vector<Member> members) {
  std::ranges::sort(members, {}, &Member::id);
  asked_.push_back({std::move(members), committed_.size()});
  return asked_.size() - 1;
}

// Who asked before it was committed, and was not told that nothing happened; or it only ends a change that
// was half done: what was in front of it had the same members.
bool Changes::explained(std::size_t configuration) const {
  const auto& members = committed_[configuration];
  if (configuration != 0 && same_members(members, committed_[configuration - 1])) return true;
  return std::ranges::any_of(asked_, [&](const Asked& asked) {
    return !asked.refused && asked.since <= configuration && same_members(asked.members, members);
  });
}

bool Changes::happened(const Asked& asked) const {
  const std::size_t first = std::max<std::size_t>(asked.since, 1) - 1;
  return std::any_of(committed_.begin() + static_cast<std::ptrdiff_t>(first), committed_.end(),
                     [&](const auto& members) { return same_members(members, asked.members); });
}

std::optional<std::string> Changes::done(std::size_t number) {
  const Asked& asked = asked_[number];
  return happened(asked) ? std::nullopt : lasts(asked);
}

std::optional<std::string> Changes::lasts(const Asked& asked) {
  std::optional<std::string> wrong = "a change to members " + names(asked.members) +
                                     " is told as done, and no such configuration is committed or in a log";
  for (const auto& [holder, log] : copies_->all()) {
    if (!same_members(log.membership().members, asked.members)) continue;
    const Index index = log.membership_index();
    const auto* mark = log.at(index);
    if (mark == nullptr) continue;
    NodeId without;
    for (const auto& [id, copy] : copies_->all()) {
      if (!copy.holds_durably(index, mark->epoch) && could_lead(*copies_, id)) without = id;
    }
    if (without.none()) {
      told_.try_emplace(index, mark->epoch, asked.members);
      return std::nullopt;
    }
    wrong = "a change to members " + names(asked.members) + " is told as done, and node " +
            to_string(without) + ", which lacks it, could still be elected";
  }
  return wrong;
}

std::optional<std::string> Changes::refused(std::size_t number) {
  Asked& asked = asked_[number];
  asked.refused = true;
  for (std::size_t at = std::max<std::size_t>(asked.since, 1); at < committed_.size(); ++at) {
    if (same_members(committed_[at], asked.members) && !explained(at))
      return "a change to members " + names(asked.members) + " is told as refused, and happened";
  }
  return std::nullopt;
}

}  // namespace quorate::check
