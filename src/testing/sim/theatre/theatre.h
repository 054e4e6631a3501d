// The stage of a scenario: nodes that hold one protocol each, links that deliver when told to, disks and
// clocks that move when told to. What all families of protocols have in common; the family's own commands and
// events are its theatre's.
#pragma once

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include <fmt/format.h>

#include "core/gate.h"
#include "core/protocol.h"
#include "observatory/brief.h"
#include "sim/judges/durable_shadow.h"
#include "sim/theatre/story.h"
#include "sim/trace/trace.h"

namespace quorate::sim {

using Words = std::vector<std::string>;

struct Usage {  // thrown by commands, caught by the runner
  std::string what;
};

[[nodiscard]] std::uint64_t number(std::string_view text);
[[nodiscard]] NodeId node_id(std::string_view text);
[[nodiscard]] std::vector<NodeId> node_list(std::string_view text);  // "1,2,3"
[[nodiscard]] Duration duration(std::string_view text);              // "300ms"
[[nodiscard]] const std::string& word(const Words& words, std::size_t at);
[[nodiscard]] std::string joined(const Words& words, std::size_t from = 0);
[[nodiscard]] std::string told(const std::vector<Write>& writes, const ReadPayload& payload);

class Theatre {
 public:
  Theatre() = default;
  Theatre(const Theatre&) = delete;
  Theatre& operator=(const Theatre&) = delete;
  virtual ~Theatre() = default;

  // One command; what happens goes to the story. Throws Usage.
  void direct(const Words& words);
  [[nodiscard]] virtual std::vector<NodeId> cast() const = 0;

  // Since the last call: of one command.
  [[nodiscard]] std::vector<Happening> take() {
    moment_ += 1ms;
    return std::exchange(happenings_, {});
  }
  // From now on all is told to a trace, too. A command takes a millisecond, and so does each message.
  void record(Trace* trace, Moment from) {
    trace_ = trace;
    moment_ = from;
    Trace::Line(*trace_, moment_, "stage");
  }
  [[nodiscard]] Moment moment() const { return moment_; }
  void chapter(const std::string& text);  // a caption: `expect seen` looks back no further

 protected:
  virtual void run(const Words& words) = 0;  // a command that is not the same for all families

  void remember(const Happening& happening) { seen_.push_back(happening); }  // for `expect seen`
  void tell(Happening::Kind kind, NodeId at, NodeId to, std::string text) {
    happenings_.push_back({kind, at, to, std::move(text)});
    remember(happenings_.back());
    if (trace_ != nullptr) trace(happenings_.back());
  }
  void retell(Happening happening) { happenings_.push_back(std::move(happening)); }  // the trace has it
  template <class... Args>
  void say(NodeId at, fmt::format_string<Args...> format, Args&&... args) {
    tell(Happening::Kind::event, at, {}, fmt::format(format, std::forward<Args>(args)...));
  }
  void check(bool holds, NodeId at, const std::string& what) {
    if (!holds) say(at, "FAILED {}", what);
  }

  Trace* trace_ = nullptr;
  Moment moment_{};  // in the trace

 private:
  void trace(const Happening& happening);
  void expect_seen(const Words& pattern, bool wanted);

  std::vector<Happening> happenings_;
  std::vector<Happening> seen_;  // since the last caption
};

// Splits a line, up to a lone "#". Spaces do not matter within "1,2 | 3" and "1->2".
[[nodiscard]] Words words_of(const std::string& line);

[[nodiscard]] std::unique_ptr<Theatre> make_log_theatre(const Words& words);        // protocol NAME
[[nodiscard]] std::unique_ptr<Theatre> make_agreement_theatre(const Words& words);  // agreement NAME [OPTION]
[[nodiscard]] std::unique_ptr<Theatre> make_commit_theatre(const Words& words);     // commit NAME [OPTION]
[[nodiscard]] std::unique_ptr<Theatre> make_gossip_theatre(const Words& words);     // gossip NAME [OPTION]
[[nodiscard]] std::unique_ptr<Theatre> make_arena_theatre(const Words& words);      // simulate NAME [OPTION]

// `Part` is what the family keeps for each node.
template <class Driver, class Part>
class Staged : public Theatre {
 public:
  using Event = typename Driver::Event;

  void run(const Words& words) override {
    const std::string& verb = words[0];
    if (verb == "timeout") return time_out(actor(word(words, 1)));
    if (verb == "campaign") return campaign(actor(word(words, 1)));
    if (verb == "advance") return advance(node_list(word(words, 1)), duration(word(words, 2)));
    if (verb == "deliver")
      return deliver(link(word(words, 1)), words.size() > 2 ? number(words[2]) : UINT64_MAX);
    if (verb == "drop") return drop(link(word(words, 1)), words.size() > 2 ? number(words[2]) : UINT64_MAX);
    if (verb == "overtake") return overtake(link(word(words, 1)));
    if (verb == "settle") return settle();
    if (verb == "partition") return partition(words);
    if (verb == "heal") return heal();
    if (verb == "hold") return void(actor(word(words, 1)).held = true);
    if (verb == "release") return release(actor(word(words, 1)));
    if (verb == "crash") return crash(actor(word(words, 1)));
    if (verb == "restart") return restart(actor(word(words, 1)));
    if (verb == "state") return state(words.size() > 1 ? std::optional(node_id(words[1])) : std::nullopt);
    throw Usage{"there is no command '" + verb + "'"};
  }

  std::vector<NodeId> cast() const override {
    std::vector<NodeId> ids;
    for (const auto& [id, a] : actors_) ids.push_back(id);
    return ids;
  }

 protected:
  using Link = std::pair<NodeId, NodeId>;
  struct Parcel {
    Bytes message;
    bool between_hosts = false;  // not the protocol's own
  };
  struct Timer {
    Instant ends;
    Duration whole;
  };
  struct Actor {
    NodeId id;
    std::unique_ptr<Driver> protocol;  // none while it is down
    Rng rng{1};
    Instant now{1h};
    std::map<TimerId, Timer> timers;
    DurableShadow disk;
    std::vector<std::pair<Ticket, std::string>> writing;  // in flight
    bool held = false;
    Gate<Event> gate;
    Part part{};
  };

  // The family's part.
  [[nodiscard]] virtual std::unique_ptr<Driver> make(Actor& a) = 0;
  virtual void happened(Actor& a, const Event& event) = 0;
  virtual void crashed(Actor& /*a*/) {}
  virtual void stepped(Actor& /*a*/) {}  // may ask it for more
  virtual void received(Actor& /*to*/, NodeId /*from*/, const Parcel& /*parcel*/) {}
  [[nodiscard]] virtual std::string explain(const Parcel& parcel, const Driver& speaker) const {
    return brief(speaker.explain(parcel.message), payload_);
  }

  // That a command names.
  Actor& actor(std::string_view text) {
    const NodeId id = node_id(text);
    if (!actors_.contains(id)) throw Usage{fmt::format("there is no node {}", id.value)};
    return actors_.at(id);
  }
  Actor& actor(NodeId id) {
    auto [at, fresh] = actors_.try_emplace(id);
    if (fresh) {
      at->second.id = id;
      at->second.rng = Rng(id.value);
    }
    return at->second;
  }

  void start(Actor& a) {
    if (trace_ != nullptr) {
      const Recovered found = a.disk.contents();
      Trace::Line(*trace_, moment_, "start")
          .field("node", a.id.value)
          .field("log_first", found.log.empty() ? 0 : found.log.front().index.value)
          .field("log_last", found.log.empty() ? 0 : found.log.back().index.value);
    }
    a.protocol = make(a);
    Env env{a.now, a.rng};
    a.protocol->start(env);
    effects(a);
    trace_state(a);
    stepped(a);
  }
  void ask(Actor& a, typename Driver::Request request) {
    input(a, Ask<typename Driver::Request>{std::move(request)});
  }
  void post(const Actor& a, NodeId to, Parcel parcel) {
    ++sent_;
    if (separated(a.id, to)) return tell(Happening::Kind::lost, a.id, to, explain(parcel, *a.protocol));
    wire_[{a.id, to}].push_back(std::move(parcel));
  }

  ReadPayload payload_;
  std::map<NodeId, Actor> actors_;

 private:
  Link link(std::string_view text) {
    const std::size_t arrow = text.find("->");
    if (arrow == std::string_view::npos) throw Usage{"a link is written 1->2"};
    return {actor(text.substr(0, arrow)).id, actor(text.substr(arrow + 2)).id};
  }

  void input(Actor& a, typename Driver::In in) {
    if (!a.protocol) return;
    Env env{a.now, a.rng};
    a.protocol->step(env, std::move(in));
    effects(a);
    trace_state(a);
    stepped(a);
  }

  static auto next_timer(const Actor& a) {
    return std::ranges::min_element(a.timers, {}, [](const auto& timer) { return timer.second.ends; });
  }

  void trace_state(const Actor& a) {
    if (trace_ == nullptr || !a.protocol) return;
    trace_->state(moment_, a.id.value, a.protocol->describe());
    const Timer next = a.timers.empty() ? Timer{a.now, {}} : next_timer(a)->second;
    Trace::Line(*trace_, moment_, "countdown")
        .field("node", a.id.value)
        .field("left", static_cast<std::uint64_t>(std::max(next.ends - a.now, Duration(0)).count()))
        .field("whole", static_cast<std::uint64_t>(std::max(next.whole, Duration(0)).count()));
  }

  void effects(Actor& a) {
    for (auto& effect : a.protocol->take()) {
      if (!a.gate.holds(effect)) carry_out(a, effect);
    }
    if (!a.held && !a.writing.empty()) flush(a);
  }

  void carry_out(Actor& a, const Effect<Bytes, Event>& effect) {
    if (const auto* send = std::get_if<Send<Bytes>>(&effect)) {
      post(a, send->to, {send->message});
    } else if (const auto* persist = std::get_if<Persist>(&effect)) {
      if (trace_ != nullptr)
        Trace::Line(*trace_, moment_, "persist")
            .field("node", a.id.value)
            .field("ticket", persist->ticket.value)
            .json("writes", codec::to_json(persist->writes));
      a.disk.submitted(persist->writes);
      a.writing.emplace_back(persist->ticket, told(persist->writes, payload_));
    } else if (const auto* set = std::get_if<SetTimer>(&effect)) {
      a.timers[set->id] = {set->at, set->at - a.now};
    } else if (const auto* cancel = std::get_if<CancelTimer>(&effect)) {
      a.timers.erase(cancel->id);
    } else {
      happened(a, std::get<Emit<Event>>(effect).event);
    }
  }

  void flush(Actor& a) {
    a.gate.open(a.writing.back().first);
    a.disk.synced(a.writing.size());
    if (trace_ != nullptr)
      Trace::Line(*trace_, moment_, "persisted")
          .field("node", a.id.value)
          .field("number", a.gate.durable().value);
    for (auto& [ticket, what] : std::exchange(a.writing, {}))
      tell(Happening::Kind::durable, a.id, {}, std::move(what));
    while (const auto effect = a.gate.release()) carry_out(a, *effect);
    input(a, Persisted{a.gate.durable()});
  }

  [[nodiscard]] bool separated(NodeId a, NodeId b) const {
    const auto group = [&](NodeId id) { return groups_.contains(id) ? groups_.at(id) : -1; };
    return !groups_.empty() && group(a) != group(b);
  }

  // The clock moves on to the next timer, which fires.
  void time_out(Actor& a) {
    if (!a.protocol || a.timers.empty()) return say(a.id, "has no timer");
    const auto next = next_timer(a);
    const TimerId id = next->first;
    a.now = std::max(a.now, next->second.ends);
    if (trace_ != nullptr) {  // the end of the timer is a step of its own
      moment_ += 1ms;
      trace_state(a);
      Trace::Line(*trace_, moment_, "timer").field("node", a.id.value).field("number", id.value);
      moment_ += 1ms;
    }
    a.timers.erase(next);
    input(a, TimerFired{id});
  }

  void campaign(Actor& a) {
    const std::uint64_t before = sent_;
    for (int tries = 0; tries < 10 && sent_ == before; ++tries) time_out(a);
  }

  void advance(const std::vector<NodeId>& ids, Duration by) {
    for (const NodeId id : ids) {
      actor(id).now += by;
      trace_state(actor(id));
    }
  }

  bool deliver_one(const Link& on) {
    auto& queue = wire_[on];
    if (queue.empty()) return false;
    const Parcel parcel = std::move(queue.front());
    queue.pop_front();
    Actor& to = actor(on.second);
    const auto kind = to.protocol ? Happening::Kind::message : Happening::Kind::lost;
    tell(kind, on.first, on.second, in_words(on, parcel));
    if (!to.protocol) return true;
    parcel.between_hosts ? received(to, on.first, parcel)
                         : input(to, Receive<Bytes>{on.first, parcel.message});
    return true;
  }
  [[nodiscard]] std::string in_words(const Link& on, const Parcel& parcel) {
    const auto* speaker =
        actor(on.second).protocol ? actor(on.second).protocol.get() : actor(on.first).protocol.get();
    return speaker != nullptr ? explain(parcel, *speaker) : "something";
  }
  void deliver(const Link& on, std::uint64_t count) {
    for (count = std::min<std::uint64_t>(count, wire_[on].size()); count != 0; --count) deliver_one(on);
  }
  void drop(const Link& on, std::uint64_t count) {
    for (auto& queue = wire_[on]; !queue.empty() && count != 0; --count) {
      tell(Happening::Kind::lost, on.first, on.second, in_words(on, queue.front()));
      queue.pop_front();
    }
  }
  void overtake(const Link& on) {
    auto& queue = wire_[on];
    if (queue.size() > 1) std::rotate(queue.begin(), queue.begin() + 1, queue.end());
  }
  void settle() {
    for (int rounds = 0; rounds < 100; ++rounds) {
      bool any = false;
      std::vector<Link> links;
      for (const auto& [on, queue] : wire_) {
        if (!queue.empty()) links.push_back(on);
      }
      for (const Link& on : links) any = deliver_one(on) || any;
      if (!any) return;
    }
    throw Usage{"the nodes still send messages after 100 rounds"};
  }

  void heal() {
    groups_.clear();
    trace_links();
  }

  void trace_links() {
    if (trace_ == nullptr) return;
    std::vector<std::pair<std::uint32_t, std::uint32_t>> cut;
    for (const auto& [from, a] : actors_) {
      for (const auto& [to, b] : actors_) {
        if (separated(from, to))
          cut.emplace_back(static_cast<std::uint32_t>(from.value - 1),
                           static_cast<std::uint32_t>(to.value - 1));
      }
    }
    trace_->links(moment_, std::move(cut));
  }

  void partition(const Words& words) {
    groups_.clear();
    int group = 0;
    for (std::size_t i = 1; i < words.size(); ++i) {
      if (words[i] == "|") {
        ++group;
        continue;
      }
      for (const NodeId id : node_list(words[i])) groups_[actor(to_string(id)).id] = group;
    }
    trace_links();
    for (auto& [on, queue] : wire_) {
      if (separated(on.first, on.second)) drop(on, UINT64_MAX);
    }
  }

  void release(Actor& a) {
    a.held = false;
    if (a.protocol && !a.writing.empty()) flush(a);
  }

  void crash(Actor& a) {
    for (auto& [ticket, what] : std::exchange(a.writing, {})) say(a.id, "loses {}", what);
    say(a.id, "crashes");
    if (trace_ != nullptr)
      Trace::Line(*trace_, moment_, "down").field("node", a.id.value).field("reason", "it crashed");
    a.protocol.reset();
    a.timers.clear();
    a.gate.reset();
    a.disk.lose_in_flight();
    a.held = false;
    for (auto& [on, queue] : wire_) {
      if (on.second == a.id) queue.clear();
    }
    crashed(a);
  }
  void restart(Actor& a) {
    if (a.protocol) throw Usage{"that node is running; crash it first"};
    say(a.id, "restarts");
    start(a);
  }

  void state(std::optional<NodeId> only) {
    for (auto& [id, a] : actors_) {
      if (only && *only != id) continue;
      tell(Happening::Kind::state, id, {},
           a.protocol ? a.protocol->describe() : fmt::format("n{} down", id.value));
    }
  }

  std::map<Link, std::deque<Parcel>> wire_;
  std::map<NodeId, int> groups_;
  std::uint64_t sent_ = 0;
};

}  // namespace quorate::sim
