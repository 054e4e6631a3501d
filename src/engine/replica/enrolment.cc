#include "replica/enrolment.h"

#include <utility>

#include <fmt/format.h>

#include "crypto/key.h"

namespace quorate::replica {

bool Enrolment::news() {
  const State& state = common_.state;
  const std::uint64_t generation = common_.lineage.now().number;
  if (!stale_ && changes_ == state.log().changes() && generation_ == generation &&
      members_ == state.applied().membership)
    return false;
  stale_ = false;
  changes_ = state.log().changes();
  generation_ = generation;
  members_ = state.applied().membership;
  return true;
}

void Enrolment::pump(const Env& env) {
  if (under_way_ || !common_.state.settled() || !news()) return;  // else the roll is ahead of the members
  tell_operator();
  const auto motion = next_motion(env);
  if (!motion) return;
  // The same motion again has changed nothing, or was lost.
  Bytes command = proof::command_of(*motion);
  if (command == last_ && env.now < repeat_at_) return common_.host.set_timer(timer, repeat_at_);
  last_ = command;
  repeat_at_ = env.now + common_.config.periodic_interval;
  under_way_ = true;
  commands_.propose_succession(env, std::move(command), [this](const Outcome<Bytes>&) {
    under_way_ = false;
    stale_ = true;
  });
}

std::optional<proof::Motion> Enrolment::next_motion(const Env& env) {
  const Verifiable& own = common_.config.verifiable;
  const proof::Log& log = common_.state.log();
  const proof::Roll& roll = log.roll();
  const NodeId self = common_.config.self;
  if (!own.key || members_.find(self) == nullptr) return std::nullopt;
  if (!log.begun()) return vote_to_begin(env);
  const bool byzantine = common_.lineage.byzantine();
  const auto told = roll.members.find(self.value);
  const bool enrolled = told != roll.members.end() && told->second.keep == own.keep &&
                        (byzantine || told->second.key == own.key->public_bytes());
  const bool leaves = std::ranges::count(members_.departing, self, &Member::id) != 0;
  if (!enrolled && !leaves) return proof::Enrol{own.key->public_bytes(), own.keep};
  proof::Nominate nominate{roll.nominations, members_.voters()};
  if (!log.due(nominate.voters, byzantine)) return endorsement(env);
  for (const Member& member : members_.members) {
    if (member.role != Role::voter) nominate.learners.push_back(member.id);
  }
  return nominate;
}

// A member of an earlier release would go on without the tree, and hand such states to others.
std::optional<proof::Motion> Enrolment::vote_to_begin(const Env& env) {
  const Config& config = common_.config;
  const Verifiable& own = config.verifiable;
  const auto able = common_.host.all_able(proof::ability);
  const bool voted =
      common_.lineage.byzantine() && common_.state.log().roll().members.contains(config.self.value);
  if (able && !voted) {
    obstacle_.clear();
    return proof::Enrol{own.key->public_bytes(), own.keep, proof::origin_name(own.name), own.secret};
  }
  obstacle_ = able ? "members may lie, so f + 1 of them must have verifiable = true" : able.error();
  if (!obstacle_since_) obstacle_since_ = env.now;
  if (env.now - *obstacle_since_ >= config.request_timeout / 2 && obstacle_told_ != obstacle_) {
    obstacle_told_ = obstacle_;
    common_.host.warn(why_not_begun());
  }
  common_.host.set_timer(timer, env.now + config.retry_interval);
  return std::nullopt;
}

std::optional<proof::Motion> Enrolment::endorsement(const Env& env) {
  const proof::Log& log = common_.state.log();
  const proof::Roll& roll = log.roll();
  if (!roll.nominated || !roll.signers) return std::nullopt;
  if (std::exchange(nominations_, roll.nominations) != roll.nominations) nominated_at_ = env.now;
  const Config& config = common_.config;
  const crypto::Key& key = *config.verifiable.key;
  const auto listed = roll.signers->keys.find(config.self.value);
  // Whoever nominates names the voters, and may have named others.
  const auto voters = members_.voters();
  const bool of_voters = roll.nominated->voters == voters.size() &&
                         std::ranges::all_of(roll.nominated->keys, [&](const auto& each) {
                           return std::ranges::count(voters, NodeId(each.first)) != 0;
                         });
  if (of_voters && listed != roll.signers->keys.end() && listed->second == key.public_bytes() &&
      !roll.endorsements.contains(config.self.value))
    return proof::Endorse{roll.nominations, key.sign(to_text(*roll.nominated))};
  if (!log.beyond_endorsing()) return std::nullopt;
  // Those who leave may still sign.
  const Instant given_up = nominated_at_ + config.request_timeout;
  if (env.now >= given_up) return proof::Endorse{roll.nominations, {}};
  common_.host.set_timer(timer, given_up);
  return std::nullopt;
}

std::string Enrolment::why_not_begun() const {
  if (!common_.config.verifiable.wanted)
    return "this keyspace has no verifiable log: set verifiable = true in its configuration";
  return "the verifiable log has not begun: " +
         (obstacle_.empty() ? "no quorum has agreed on it yet" : obstacle_);
}

void Enrolment::tell_operator() {
  const proof::Log& log = common_.state.log();
  const proof::Roll& roll = log.roll();
  if (log.begun() && !std::exchange(origin_told_, true)) {
    common_.host.inform(
        fmt::format("the verifiable log has the origin {}, and holds the commands behind index {}. It "
                    "continues no earlier "
                    "log: a restored or forced cluster begins a new one",
                    roll.origin, roll.begun.value));
    if (!common_.config.verifiable.wanted)
      common_.host.warn(
          "verifiable is not set here, but a verifiable log that has begun goes on at all members");
  }
  if (!roll.signers || std::exchange(set_told_, roll.signers->number) == roll.signers->number) return;
  common_.host.inform(fmt::format("the verifiable log is signed by set {} from size {} on: {} of {} keys",
                                  roll.signers->number, roll.signers->from, roll.signers->quorum,
                                  roll.signers->keys.size()));
}

}  // namespace quorate::replica
