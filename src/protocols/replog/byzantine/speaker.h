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
    if (bare_) emit(byzantine_log::SendSnapshot{settings_.self, view(), executed_});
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
      if (timer->id == tick_timer) begin_tick(c);
    } else if (const auto* persisted = std::get_if<Persisted>(&input)) {
      if (persisted->upto <= out.last_ticket()) durable_ = std::max(durable_, persisted->upto);
    } else {
      with_alternative(std::get<Ask<Request>>(input).request, [&](auto& request) { ask(env, request); });
    }
    settle(c);
  }

  // byzantine_log::Foresight
  [[nodiscard]] std::vector<byzantine_log::Claim> foresee(NodeId from, const Message& message) const {
    if (!fault_.empty() || !listens(from, message)) return {};
    return notary().claims_of([&] { look_ahead(from, message); });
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

  virtual void look_ahead(NodeId from,
                          const Message& message) const = 0;  // asks the notary as receive() would

  // If so, writes wait for the next message that rests on them, or for the next tick, and the host hears at
  // once what is executed. That saves a sync. It takes a protocol that goes on without this replica's proof
  // of what it executed.
  [[nodiscard]] virtual bool defers_writes() const { return false; }

  // Whether the message only asks for what its sender lacks. Beside requests, a learner may send no other
  // kind.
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
    for (const Member& member : origin_.membership.members) {
      if (member.id != settings_.self) tells_.emplace_back(member.id, encoded);
    }
  }

  void broadcast_common(Common message) final {
    if (auto* request = std::get_if<byzantine::Request>(&message))
      return void(requests_staged_.emplace_back(std::move(*request)));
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
    const bool request = std::holds_alternative<byzantine::Request>(message);
    if (request && !votes()) return false;
    return notary().knows(from) ||
           (origin_.membership.find(from) != nullptr && (request || only_asks(message)));
  }

  void begin_tick(Context& c) {
    const Instant now = c.env.now;
    const bool stood_still = now > tick_due_ + 2 * settings_.heartbeat;  // it was this node itself
    tick_due_ = now + settings_.heartbeat;
    c.out.set_timer(tick_timer, tick_due_);
    const std::uint64_t oldest = oldest_arrival();
    constexpr std::size_t most_checked = 16;  // as many as a reminder has
    if (patience_.waited(now) >= settings_.heartbeat) drop_forged(most_checked);
    if (stood_still || oldest != oldest_arrival()) patience_.restart(now);
    patience_.relax(now);
    ticked_ = true;
    tick(c, stood_still);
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
    const bool events_wait = !defers_writes() || std::ranges::any_of(events_, [](const Event& event) {
      return std::holds_alternative<byzantine_log::Restore>(event) ||
             std::holds_alternative<byzantine_log::MembershipChanged>(event);
    });
    const bool due = std::exchange(ticked_, false) || events_wait || !sends_.empty() || !own_staged_.empty();
    const Ticket ticket =
        due && !writes_.empty() ? c.out.persist(std::exchange(writes_, {})) : c.out.last_ticket();
    if (events_wait) events_after_ = ticket;
    if (started_.none()) started_ = ticket;
    for (Message& request : std::exchange(requests_staged_, {})) {
      const Bytes encoded = codec::encode(request);
      for (const NodeId to : notary().replicas()) {
        if (to != settings_.self) c.out.send_encoded(to, encoded, started_);
      }
      own_.push_back({started_, std::move(request)});
    }
    for (auto& [to, message] : std::exchange(sends_, {})) c.out.send_encoded(to, std::move(message), ticket);
    for (Message& mine : std::exchange(own_staged_, {})) own_.push_back({ticket, std::move(mine)});
    for (Event& event : std::exchange(events_, {})) c.out.emit(std::move(event), events_after_);
  }

  std::vector<std::pair<NodeId, Bytes>> sends_;
  std::vector<std::pair<NodeId, Bytes>> tells_;
  std::vector<Message> requests_staged_;
  std::deque<Own> own_;
  Ticket started_;  // wrote this life of the client; its requests rest on nothing else
  Ticket events_after_;
  bool ticked_ = false;  // in this step
  Ticket durable_;
  Instant tick_due_;
  Instant next_reminder_;
};

}  // namespace quorate::byzantine
