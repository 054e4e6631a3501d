// A replica that speaks: it takes a step for each input, in its protocol's own messages. What a step changes
// becomes durable as one atomic write, and nothing that rests on it leaves before.
#pragma once

#include <algorithm>
#include <deque>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "core/alternatives.h"
#include "core/codec.h"
#include "core/effects.h"
#include "replog/byzantine/patience.h"
#include "replog/byzantine/replica.h"

namespace quorate::byzantine {

template <class M>  // a variant; those of Common are among its alternatives
class Speaker : public Replica {
 public:
  using Message = M;
  using Request = byzantine_log::Request;
  using Event = byzantine_log::Event;
  using Out = Outbox<Message, Event>;
  using In = Input<Message, Request>;

  static constexpr TimerId tick_timer{1};

  void start(Env& env, Out& out) {
    if (!fault_.empty()) return out.emit(byzantine_log::Halt{fault_});
    Context c{env, out};
    write(origin_key, codec::encode(origin_));
    emit(byzantine_log::MembershipChanged{origin_.membership, origin_.index, true});
    tick_due_ = env.now + settings_.heartbeat;
    out.set_timer(tick_timer, tick_due_);
    resume(c);
    settle(c);
  }

  void step(Env& env, In&& input, Out& out) {
    if (!fault_.empty()) return;
    Context c{env, out};
    if (auto* received = std::get_if<Receive<Message>>(&input)) {
      if (listens(received->from, received->message))
        receive(c, received->from, std::move(received->message));
    } else if (const auto* timer = std::get_if<TimerFired>(&input)) {
      if (timer->id == tick_timer) {
        const bool stood_still = env.now > tick_due_ + 2 * settings_.heartbeat;  // it was this node itself
        tick_due_ = env.now + settings_.heartbeat;
        out.set_timer(tick_timer, tick_due_);
        if (stood_still) patience_.restart(env.now);
        tick(c, stood_still);
      }
    } else if (const auto* persisted = std::get_if<Persisted>(&input)) {
      if (persisted->upto <= out.last_ticket()) durable_ = std::max(durable_, persisted->upto);
    } else {
      with_alternative(std::get<Ask<Request>>(input).request, [&](auto& request) { ask(env, request); });
    }
    settle(c);
  }

 protected:
  struct Context {  // of a step
    Env& env;
    Out& out;
  };

  using Replica::Replica;

  virtual void resume(Context& c) = 0;  // it starts, maybe again
  virtual void tick(Context& c, bool stood_still) = 0;
  virtual void receive(Context& c, NodeId from, Message&& message) = 0;
  virtual void settled(Context& /*c*/) {}  // what came is dealt with; nothing has left yet

  // Whether the message only asks for what its sender lacks. A learner may send no other kind.
  [[nodiscard]] virtual bool only_asks(const Message& message) const = 0;

  // False for a learner. It hears what voters hear and executes the same log, but its word counts nowhere.
  [[nodiscard]] bool votes() const { return notary().knows(settings_.self); }
  [[nodiscard]] bool alone() const { return notary().replicas().size() <= (votes() ? 1U : 0U); }
  [[nodiscard]] std::uint64_t oldest_arrival() const {
    return arrivals_.empty() ? 0 : arrivals_.begin()->first;
  }

  // Called at each tick. The leader may never have heard of a request, however busy it is with others.
  void remind(Instant now, NodeId leader) {
    if (patience_.waited(now) < settings_.heartbeat || now < next_reminder_) return;
    next_reminder_ = now + patience_.limit() / 3;
    repeat_requests(now, leader);
  }

  // What binds its sender leaves behind all that this step makes durable.
  void broadcast(Message message) {
    send_others(codec::encode(message));
    own_staged_.push_back(std::move(message));
  }
  void send_others(const Bytes& encoded) {
    if (!votes()) return;
    for (const Member& member : origin_.membership.members) {
      if (member.id != settings_.self) sends_.emplace_back(member.id, encoded);
    }
  }
  void send(NodeId to, Message message) {
    if (to == settings_.self) return own_staged_.push_back(std::move(message));
    send_encoded(to, codec::encode(message));
  }
  void send_encoded(NodeId to, Bytes message) {
    if (votes()) sends_.emplace_back(to, std::move(message));
  }
  // What does not, at once.
  void tell(NodeId to, const Message& message) { tells_.emplace_back(to, codec::encode(message)); }
  void tell_all(const Message& message) {
    const Bytes encoded = codec::encode(message);
    for (const NodeId id : notary().replicas()) {
      if (id != settings_.self) tells_.emplace_back(id, encoded);
    }
  }

  void broadcast_common(Common message) final {
    with_alternative(message, [this](auto& m) { broadcast(std::move(m)); });
  }
  void tell_common(NodeId to, const Common& message) final {
    with_alternative(message, [&](const auto& m) { tell(to, m); });
  }

  std::vector<Message> own_staged_;
  Patience patience_{settings_.election_timeout};

 private:
  struct Own {  // to itself, as soon as others may hear it
    Ticket after;
    Message message;
  };

  [[nodiscard]] bool listens(NodeId from, const Message& message) const {
    if (from == settings_.self) return false;
    if (!notary().knows(from)) return origin_.membership.find(from) != nullptr && only_asks(message);
    return !std::holds_alternative<byzantine::Request>(message) || votes();
  }

  // A replica counts its own messages like those of others, and no sooner than others may.
  void settle(Context& c) {
    settled(c);
    flush(c);
    while (fault_.empty() && !own_.empty() && own_.front().after <= durable_) {
      Message mine = std::move(own_.front().message);
      own_.pop_front();
      receive(c, settings_.self, std::move(mine));
      settled(c);
      flush(c);
    }
  }

  void flush(Context& c) {
    for (auto& [to, message] : std::exchange(tells_, {})) c.out.send_encoded(to, std::move(message));
    const Ticket ticket = writes_.empty() ? c.out.last_ticket() : c.out.persist(std::exchange(writes_, {}));
    for (auto& [to, message] : std::exchange(sends_, {})) c.out.send_encoded(to, std::move(message), ticket);
    for (Message& mine : std::exchange(own_staged_, {})) own_.push_back({ticket, std::move(mine)});
    for (Event& event : std::exchange(events_, {})) c.out.emit(std::move(event), ticket);
  }

  std::vector<std::pair<NodeId, Bytes>> sends_;
  std::vector<std::pair<NodeId, Bytes>> tells_;
  std::deque<Own> own_;
  Ticket durable_;
  Instant tick_due_;
  Instant next_reminder_;
};

}  // namespace quorate::byzantine
