#include "replica/runner.h"

#include "replica/far/witness_mark.h"

namespace quorate::replica {

namespace rl = replicated_log;

void Runner::forget() { gate_.reset(); }

void Runner::replace(std::unique_ptr<Protocol> protocol) { protocol_ = std::move(protocol); }

void Runner::start(Env& env) {
  protocol_->start(env);
  settle_effects(env);
}

void Runner::step(Env& env, Protocol::In&& input) {
  if (common_.halted) return;
  protocol_->step(env, std::move(input));
  settle_effects(env);
}

bool Runner::advise(Env& env, const Advice& advice) {
  if (common_.halted || !protocol_->advise(env, advice)) return false;
  settle_effects(env);
  return true;
}

std::optional<rl::Refused> Runner::ask(Env& env, std::uint64_t id, rl::Request request) {
  asking_ = id;
  refused_.reset();
  tell(env, std::move(request));
  asking_ = 0;
  return std::exchange(refused_, std::nullopt);
}

void Runner::persisted(Env& env, Ticket host_ticket) {
  const Ticket upto = common_.lineage.inward(host_ticket);
  if (common_.halted || upto <= gate_.durable()) return;
  gate_.open(upto);
  release_gated(env);
  step(env, Persisted{upto});
}

void Runner::settle_effects(Env& env) {
  auto effects = std::exchange(spare_effects_, {});  // each may lead to more, and here again
  protocol_->take_into(effects);
  carry_out(env, effects);
  effects.clear();
  spare_effects_ = std::move(effects);
  if (common_.generation_is_over()) listener_.generation_over(env);
}

void Runner::carry_out(Env& env, std::vector<Effect<Bytes, rl::Event>>& effects) {
  const Within within(within_);
  for (auto& effect : effects) {
    if (common_.halted) return;
    if (!gate_.holds(effect)) carry_out(env, effect);
  }
}

void Runner::carry_out(Env& env, Effect<Bytes, rl::Event>& effect) {
  if (const auto* message = std::get_if<Send<Bytes>>(&effect)) {
    deliver(*message);
  } else if (auto* persist = std::get_if<Persist>(&effect)) {
    listener_.persisting(persist->writes);
    common_.lineage.pass(*persist);
    if (common_.config.far.witness) mark_as_a_witness(persist->writes);
    if (common_.timed.ticket.none()) common_.timed = {persist->ticket, env.now};
    common_.host.persist(persist->ticket, std::move(persist->writes));
  } else if (const auto* set = std::get_if<SetTimer>(&effect)) {
    common_.host.set_timer(common_.lineage.outward(set->id), set->at);
  } else if (const auto* cancel = std::get_if<CancelTimer>(&effect)) {
    common_.host.cancel_timer(common_.lineage.outward(cancel->id));
  } else {
    handle(env, std::move(std::get<Emit<rl::Event>>(effect).event));
  }
}

void Runner::release_gated(Env& env) {
  const Within within(within_);
  while (!common_.halted) {
    auto effect = gate_.release();
    if (!effect) return;
    carry_out(env, *effect);
  }
}

void Runner::deliver(const Send<Bytes>& message) {
  common_.send(message.to, ProtocolFrame{message.message, common_.lineage.now().number});
}

void Runner::handle(Env& env, rl::Event&& event) {
  if (const auto* refused = std::get_if<rl::Refused>(&event); refused && refused->id == asking_) {
    refused_ = *refused;
  } else {
    listener_.told(env, std::move(event));
  }
}

}  // namespace quorate::replica
