// Random requests to the model, to a second one that is opened anew in between, and to the naive one:
// answers, the whole tree, events, digests and rows are the same.
#include <deque>

#include <gtest/gtest.h>

#include "core/rng.h"
#include "zookeeper/model/random_requests.h"
#include "zookeeper/model/reference_commands.h"
#include "zookeeper/model/test_support.h"

namespace quorate::models::znode {
namespace {

using reference::Way;

class Recorder final : public Client {
 public:
  void event(const Event& event) override {
    const auto record = jute::decode<WatcherEvent>(event.record.view());
    events.push_back(fmt::format("{} {}", static_cast<int>(event.type), record->path));
  }
  void ended(Error) override {}
  std::vector<std::string> events;
};

class Comparison {
 public:
  explicit Comparison(std::uint64_t seed) : rng_(seed) {
    for (int i = 0; i < 3; ++i) open_session();
    for (int i = 0; i < 2; ++i)
      connections_.push_back(first_.model().connect(sessions_.front(), 1, {}, recorders_.emplace_back()));
  }

  void step() {
    now_ += static_cast<std::int64_t>(rng_.below(3));
    const std::uint64_t choice = rng_.below(100);
    if (choice < 65) {
      change();
    } else if (choice < 85) {
      watch();
    } else if (choice < 95) {
      clock_ += rng_.between(0s, 1500ms);
      apply(Tick{{NodeId(1), 1, clock_}, load_state(first_.engine()).ticks});
    } else if (choice < 98) {
      apply(Touch{sessions_});
    } else {
      second_.reopen();
    }
    compare();
  }

 private:
  Answer apply(const Command& command) {
    const Answer expected = model_.execute(command);
    EXPECT_EQ(first_.apply(command), expected);
    EXPECT_EQ(second_.apply(command), expected);
    return expected;
  }

  void open_session() {
    const auto timeout = static_cast<std::int32_t>(sessions_.empty() ? 1'000'000'000 : rng_.between(1, 9000));
    const Answer answer = apply(OpenSession{sessions_.size() + 1, 7, now_, timeout});
    sessions_.push_back(jute::decode<ConnectResponse>(answer.body.view())->session);
  }

  void change() {
    const std::size_t at = rng_.below(sessions_.size());
    std::string body;
    const OpCode type =
        at != 0 && rng_.chance(0.05) ? OpCode::close_session : reference::draw_request(rng_, body);
    const Answer answer = apply(Request{.session = sessions_[at],
                                        .attachment = at + 1,
                                        .type = static_cast<std::int32_t>(type),
                                        .time = now_,
                                        .identities = {},
                                        .body = Bytes::adopt(std::move(body))});
    if (answer.error == Error::session_expired) open_session();
  }

  void watch() {
    const auto client = static_cast<int>(rng_.below(connections_.size()));
    const ConnectionId by = connections_[static_cast<std::size_t>(client)];
    const std::string path = rng_.chance(0.05) ? "/" : reference::draw_path(rng_);
    const auto way = static_cast<Way>(rng_.below(4));
    if (way == Way::data) first_.read(OpCode::exists, PathAndWatchRequest{path, true}, by);
    if (way == Way::children) first_.read(OpCode::get_children2, PathAndWatchRequest{path, true}, by);
    if (way == Way::persistent)
      first_.read(OpCode::add_watch, AddWatchRequest{path, AddWatchMode::persistent}, by);
    if (way == Way::recursive)
      first_.read(OpCode::add_watch, AddWatchRequest{path, AddWatchMode::persistent_recursive}, by);
    if (way != Way::children || model_.tree.nodes.contains(path))
      model_.tree.watches.emplace(path, client, way);
  }

  void compare() {
    for (const auto& [path, node] : model_.tree.nodes) {
      EXPECT_EQ(first_.stat(path), model_.tree.stat(path)) << path;
      EXPECT_EQ(first_.data(path), node.data) << path;
      EXPECT_EQ(first_.children(path), model_.tree.children(path)) << path;
    }
    EXPECT_EQ(first_.model().statistics().nodes, model_.tree.nodes.size());
    EXPECT_EQ(first_.model().statistics().sessions, model_.sessions.size());
    EXPECT_EQ(first_.model().digest(), second_.model().digest());
    EXPECT_EQ(first_.inspect(), std::nullopt);
    for (std::size_t i = 0; i < connections_.size(); ++i)
      EXPECT_EQ(recorders_[i].events, model_.tree.told[static_cast<int>(i)]);
  }

  Rng rng_;
  test::Replica first_;
  test::Replica second_;
  reference::Model model_;
  std::vector<std::int64_t> sessions_;  // each at the attachment with its number
  std::deque<Recorder> recorders_;
  std::vector<ConnectionId> connections_;
  std::int64_t now_ = 1'700'000'000'000;
  Duration clock_{};
};

TEST(ZnodeReference, RandomRequestsDoTheSame) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    Comparison comparison(seed);
    for (int step = 0; step < 150; ++step) {
      comparison.step();
      ASSERT_FALSE(testing::Test::HasFailure()) << "seed " << seed << ", step " << step;
    }
  }
}

}  // namespace
}  // namespace quorate::models::znode
