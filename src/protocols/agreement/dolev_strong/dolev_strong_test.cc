#include "agreement/dolev_strong/dolev_strong.h"

#include <gmock/gmock.h>

namespace quorate::dolev_strong {
namespace {

// A signature is the text with its signer's name: nobody here forges one.
class OpenKeys final : public Keyring {
 public:
  std::vector<NodeId> held() const override { return {}; }
  Bytes sign(NodeId as, std::string_view text) const override {
    return Bytes::copy(to_string(as) + std::string(text));
  }
  bool verify(NodeId by, std::string_view text, const Bytes& signature) const override {
    return signature == sign(by, text);
  }
};

// What the second of two nodes takes from the first, if they take part in these instances.
Bytes told(const std::string& speaks_in, const std::string& listens_in) {
  const auto member = [](std::uint64_t self, const std::string& instance) {
    return DolevStrong({.self = NodeId(self),
                        .members = {NodeId(1), NodeId(2)},
                        .faulty = 1,
                        .options = {{"instance", instance}},
                        .keys = std::make_shared<OpenKeys>()});
  };
  DolevStrong speaker = member(1, speaks_in);
  DolevStrong listener = member(2, listens_in);
  Rng rng(1);
  Env env{Instant(1h), rng};
  DolevStrong::Out out;
  speaker.start(env, out);
  listener.start(env, out);
  std::vector<SetTimer> timers;
  for (const auto& effect : out.take()) {
    if (const auto* timer = std::get_if<SetTimer>(&effect)) timers.push_back(*timer);
  }
  speaker.step(env, Ask<agreement::Request>{agreement::Propose{Bytes::copy("yes")}}, out);
  env.now = timers.front().at;
  speaker.step(env, TimerFired{timers.front().id}, out);
  for (const auto& effect : out.take()) {
    if (const auto* send = std::get_if<Send<Bytes>>(&effect))
      listener.step(env, Receive<Message>{NodeId(1), *codec::decode<Message>(send->message)}, out);
  }
  env.now = timers.back().at;
  listener.step(env, TimerFired{timers.back().id}, out);
  for (const auto& effect : out.take()) {
    if (const auto* emit = std::get_if<Emit<agreement::Event>>(&effect))
      return std::get<agreement::Decided>(emit->event).value;
  }
  return Bytes::copy("nothing");
}

TEST(DolevStrong, ASignatureIsForOneInstance) {
  EXPECT_EQ(told("a", "a"), "yes");
  EXPECT_EQ(told("a", "b"), "") << "what was said in another one is no word in this";
}

}  // namespace
}  // namespace quorate::dolev_strong
