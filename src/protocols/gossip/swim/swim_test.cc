#include "gossip/swim/swim.h"

#include <gmock/gmock.h>

#include "core/alternatives.h"

namespace quorate::swim {
namespace {

const NodeId accused(2);

// Node 1 among five, all of which answer it but for the accused.
class Watcher {
 public:
  Watcher()
      : node_({.self = NodeId(1), .members = {NodeId(1), accused, NodeId(3), NodeId(4), NodeId(5)}}, {}) {
    node_.start(env_, out_);
    settle();
  }

  void hear_suspicion(std::uint64_t incarnation, NodeId by) {
    const Update suspicion{accused, Standing::suspect, incarnation, {}, by};
    node_.step(env_, Receive<Message>{by, Ping{1, {suspicion}}}, out_);
    settle();
  }

  // How long until it takes the accused for dead.
  Duration buries() {
    const Instant since = env_.now;
    while (!dead_) {
      const auto next = std::ranges::min_element(timers_, {}, [](const auto& timer) { return timer.second; });
      const TimerId id = next->first;
      env_.now = std::max(env_.now, next->second);
      timers_.erase(next);
      node_.step(env_, TimerFired{id}, out_);
      settle();
    }
    return env_.now - since;
  }

  std::set<std::uint64_t> told_;  // incarnations of the accused

 private:
  void settle() {
    for (auto effects = out_.take(); !effects.empty(); effects = out_.take()) {
      for (const auto& effect : effects) {
        if (const auto* set = std::get_if<SetTimer>(&effect)) timers_[set->id] = set->at;
        if (const auto* send = std::get_if<Send<Bytes>>(&effect))
          sent(send->to, *codec::decode<Message>(send->message));
        if (const auto* emit = std::get_if<Emit<dissemination::Event>>(&effect)) {
          const auto& peer = std::get<dissemination::PeerState>(emit->event);
          dead_ = dead_ || (peer.node == accused && peer.standing == Standing::dead);
        }
      }
    }
  }
  void sent(NodeId to, const Message& message) {
    with_alternative(message, [&](const auto& m) {
      if constexpr (requires { m.updates; }) {
        for (const Update& update : m.updates) {
          if (update.node == accused) told_.insert(update.incarnation);
        }
      }
    });
    const auto* ping = std::get_if<Ping>(&message);
    if (ping != nullptr && to != accused) node_.step(env_, Receive<Message>{to, Ack{ping->number, {}}}, out_);
  }

  Rng rng_{1};
  Env env_{Instant(1h), rng_};
  Swim node_;
  Swim::Out out_;
  std::map<TimerId, Instant> timers_;
  bool dead_ = false;
};

Duration buried_after(const std::vector<std::uint64_t>& accusers) {
  Watcher watcher;
  for (const std::uint64_t by : accusers) watcher.hear_suspicion(1, NodeId(by));
  return watcher.buries();
}

// Lifeguard, §IV.B: each that confirms a suspicion shortens it, and once.
TEST(Swim, AConfirmationCountsOnceForEachSource) {
  EXPECT_LT(buried_after({3, 4, 5}), buried_after({3}));
  EXPECT_EQ(buried_after({3, 3, 3}), buried_after({3}));
}

TEST(Swim, NobodyElseRaisesAnIncarnation) {
  Watcher watcher;
  watcher.hear_suspicion(7, NodeId(3));
  watcher.told_.clear();
  watcher.buries();
  EXPECT_THAT(watcher.told_, testing::ElementsAre(7));
}

TEST(Swim, ANodeWhoseNewsCameBeforeItsAdmissionIsAskedAgain) {
  const NodeId self(1);
  const NodeId newcomer(2);
  bool admitted = false;
  Rng rng(1);
  Env env{Instant(1h), rng};
  Swim node({.self = self, .members = {self}, .admits = [&](NodeId /*node*/) { return admitted; }}, {});
  Swim::Out out;
  node.start(env, out);
  const auto asks = [&](const Message& message) {
    (void)out.take();
    node.step(env, Receive<Message>{newcomer, message}, out);
    return std::ranges::any_of(out.take(), [](const auto& effect) {
      const auto* send = std::get_if<Send<Bytes>>(&effect);
      return send != nullptr && std::holds_alternative<Everything>(*codec::decode<Message>(send->message));
    });
  };
  const Update news{newcomer, Standing::alive, 1, {}, {}};
  EXPECT_FALSE(asks(Ping{1, {news}}));
  admitted = true;
  EXPECT_TRUE(asks(Ping{2, {}}));
  EXPECT_FALSE(asks(Everything{false, {news}}));
  EXPECT_FALSE(asks(Ping{3, {}}));
}

TEST(Swim, ANodeThatItsHostHasMetIsAskedUntilItAnswers) {
  const NodeId self(1);
  const NodeId other(2);
  Rng rng(1);
  Env env{Instant(1h), rng};
  Swim node({.self = self, .members = {self}}, {});
  Swim newcomer({.self = other, .members = {other}}, {});
  Swim::Out out;
  const auto only_message = [&] {
    std::vector<Message> sent;
    for (const auto& effect : out.take()) {
      if (const auto* send = std::get_if<Send<Bytes>>(&effect))
        sent.push_back(*codec::decode<Message>(send->message));
    }
    EXPECT_EQ(sent.size(), 1U);
    return sent.at(0);
  };
  node.step(env, Ask<Swim::Request>{dissemination::Meet{other}}, out);
  (void)only_message();  // it is lost
  node.step(env, TimerFired{TimerId(1)}, out);
  newcomer.step(env, Receive<Message>{self, only_message()}, out);
  EXPECT_EQ(node.describe(), "sees 0 of 0 alive");
  node.step(env, Receive<Message>{other, only_message()}, out);
  EXPECT_EQ(node.describe(), "sees 1 of 1 alive");
  node.step(env, TimerFired{TimerId(1)}, out);
  EXPECT_NE(std::get<Ping>(only_message()).number, 0U) << "a probe, as of any peer";
}

// Its refutation is told so often, and may be lost each time.
TEST(Swim, WhoeverTakesANodeForDeadHearsFromItThatItLives) {
  const NodeId self(1);
  const NodeId other(2);
  Rng rng(1);
  Env env{Instant(1h), rng};
  Swim node({.self = self, .members = {self, other}}, {});
  Swim::Out out;
  node.start(env, out);
  for (int times = 0; times < 20; ++times) {
    (void)out.take();
    node.step(env, Receive<Message>{other, Ping{1, {{self, Standing::dead, 1, {}, {}}}}}, out);
    const auto effects = out.take();
    ASSERT_EQ(effects.size(), 1U);
    const auto answer = codec::decode<Message>(std::get<Send<Bytes>>(effects[0]).message);
    EXPECT_THAT(std::get<Ack>(*answer).updates,
                testing::Contains(testing::AllOf(testing::Field(&Update::node, self),
                                                 testing::Field(&Update::standing, Standing::alive),
                                                 testing::Field(&Update::incarnation, 2))))
        << times;
  }
}

}  // namespace
}  // namespace quorate::swim
