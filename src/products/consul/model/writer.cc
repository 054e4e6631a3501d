#include "consul/model/writer.h"

#include <utility>

namespace quorate::models::consul {

void Writer::refuse(std::string why, Fault fault) { throw Refusal{fault, std::move(why)}; }

void Writer::require(bool allowed) {
  if (!allowed) refuse("Permission denied", Fault::denied);
}

Result Writer::carry_out(Command command) {
  try {
    if (command.caller) may_ = store_.authorizer(*command.caller);
    if (!may_) refuse("ACL not found", Fault::denied);
    std::visit([this](auto& operation) { run(operation); }, command.operation);
  } catch (Refusal& refusal) {
    store_.roll_back();
    return {.fault = refusal.fault, .why = std::move(refusal.why), .done = false};
  }
  return std::move(result_);
}

void Writer::run(const Tick& tick) {
  constexpr int endings_per_tick = 1000;
  if (tick.now.shown < Duration::zero()) refuse("the clock shows a negative time", Fault::malformed);
  if (!advance(store_.state, tick, agreed_time_)) return;
  store_.begin_timers();
  for (int ended = 0; ended < endings_per_tick; ++ended) {
    const auto expired = store_.take_expired();
    if (!expired) break;
    switch (const auto& [due, subject] = *expired; due) {
      case Due::session: end_session(subject); break;
      case Due::token: store_.erase(Row::token, subject); break;
      case Due::lock_delay: break;
      default: check_is_due(due, subject);
    }
  }
}

// As in Consul, the operations behind a failed one are tried too. Each failure is told, or else each denial.
void Writer::run(Txn& txn) {
  in_txn_ = true;
  std::vector<OpError> denials;
  for (std::uint32_t i = 0; i < txn.ops.size(); ++i) {
    try {
      std::visit([this](auto& op) { in_txn(op); }, txn.ops[i]);
    } catch (Refusal& refusal) {
      (refusal.fault == Fault::denied ? denials : result_.errors).push_back({i, std::move(refusal.why)});
    }
  }
  if (!denials.empty()) result_.errors = std::move(denials);
  if (result_.errors.empty()) return;
  store_.roll_back();
  result_.records.clear();
  result_.done = false;
}

void Writer::run(const Remove& remove) {
  switch (remove.what) {
    case Remove::What::session:
      if (const Session* session = find(store_.directory.sessions, remove.id))
        require(may_->writes(Resource::session, session->node));
      return end_session(remove.id);
    case Remove::What::query: return remove_query(remove.id);
    case Remove::What::policy: return remove_policy(remove.id);
    case Remove::What::token: return remove_token(remove.id);
  }
  refuse("nothing of this kind can be removed", Fault::malformed);
}

}  // namespace quorate::models::consul
