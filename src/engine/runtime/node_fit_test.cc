// What members know of each other's releases.
#include <functional>

#include <boost/asio/steady_timer.hpp>

#include "core/codec.h"
#include "runtime/node_testing.h"

namespace quorate::runtime::test {
namespace {

// Knows commands that release 0.1 does not.
class Learned final : public models::Model {
 public:
  void open(storage::Engine&) override {}
  Bytes apply(const Bytes&, storage::Transaction&) override { return {}; }
  void committed(Index) override {}
  std::optional<Bytes> periodic(const models::ClockReading&) override { return std::nullopt; }
  Bytes query(const Bytes&) override { return {}; }
  Bytes digest() const override { return {}; }
  std::vector<std::string> abilities() const override { return {"to dance"}; }
};

// Node 2, of whatever release.
struct Neighbour : net::PeersHandler {
  explicit Neighbour(boost::asio::io_context& context) : peers(context, links(), *this) {
    port = peers.listen({"127.0.0.1", 0}).value();
  }
  static net::PeersConfig links() {
    net::PeersConfig c;
    c.self = NodeId(2);
    c.cluster = ClusterId(9);
    return c;
  }
  void received(NodeId, KeyspaceId, Bytes) override {}
  std::vector<net::Known> members() const override { return {}; }
  net::Hosted hosted() const override { return carries; }

  net::Hosted carries;
  net::Peers peers;
  std::uint16_t port = 0;
};

// Both are members, and that is all.
class Acquainted final : public rl::Protocol {
 public:
  explicit Acquainted(std::uint16_t port) : port_(port) {}
  void start(Env&) override {
    Membership both;
    const NodeInfo other{"neighbour", {"http://127.0.0.1:" + std::to_string(port_)}, {}};
    both.members = {{NodeId(1), Role::voter, {}}, {NodeId(2), Role::voter, codec::encode(other)}};
    effects_.push_back(Emit<rl::Event>{rl::MembershipChanged{both, Index(), true}, {}});
  }
  void step(Env&, In&&) override {}
  std::optional<std::string> check_invariants() const override { return std::nullopt; }
  std::string describe() const override { return "acquainted"; }
  std::string explain(const Bytes&) const override { return "{}"; }

 private:
  std::uint16_t port_;
};

struct FitTest : NodeTest {
  using Said = std::expected<void, std::string>;
  Said all_able(const net::Hosted& other) {
    return once_connected(other,
                          [](Node& node) { return node.all_able(*node.keyspace("left"), "to dance"); });
  }
  // The refusal, if there is one at once.
  Said change_protocol(const net::Hosted& other) {
    return once_connected(other, [](Node& node) {
      const auto said = std::make_shared<Said>();
      node.change_protocol(*node.keyspace("left"), "next", [said](const auto& outcome) {
        if (!outcome) *said = std::unexpected(outcome.error());
      });
      return *said;
    });
  }
  Said once_connected(const net::Hosted& other, const std::function<Said(Node&)>& ask) {
    boost::asio::io_context context(1);
    Neighbour neighbour(context);
    neighbour.carries = other;
    const Descriptor next[] = {{.name = "next"}};
    auto c = config();
    c.identity.initial.clear();
    for (auto& keyspace : c.keyspaces) {
      keyspace.model = [] { return std::make_unique<Learned>(); };
      keyspace.may_run = next;
      keyspace.protocol = [&](const rl::Settings&, const Recovered&) {
        return std::make_unique<Acquainted>(neighbour.port);
      };
    }
    auto node = Node::open(context, std::move(*DataDirectory::open(path)), std::move(c)).value();
    Said said;
    boost::asio::steady_timer timer(context);
    const std::function<void(boost::system::error_code)> look = [&](boost::system::error_code) {
      said = ask(*node);
      if (!node->peers().empty() && node->peers()[0].connected) return node->stop();
      EXPECT_THAT(said.error(), testing::HasSubstr("has not been heard of"));
      timer.expires_after(std::chrono::milliseconds(1));
      timer.async_wait(look);
    };
    look({});
    EXPECT_TRUE(node->run());
    return said;
  }
};

TEST_F(FitTest, ACommandWaitsUntilAllMembersKnowIt) {
  const std::vector<std::string> knows{"to dance"};
  EXPECT_TRUE(all_able({.keyspaces = {{"left", "", 0, knows}, {"right", "", 0, knows}}}));
  const auto other = all_able({.keyspaces = {{"left", "", 0, {}}, {"right", "", 0, knows}}});
  EXPECT_THAT(other.error(), testing::HasSubstr("node 2 runs a release that does not have to dance"));
  EXPECT_FALSE(all_able({})) << "release 0.1 says nothing";
}

TEST_F(FitTest, AChangeOfProtocolWaitsUntilAllMembersHaveIt) {
  const auto upgrade = testing::HasSubstr("node 2 runs a release that does not have the protocol next");
  net::Hosted other{.keyspaces = {{"left", "", 0, {}}, {"right", "", 0, {}}}, .protocols = {"other"}};
  EXPECT_THAT(change_protocol(other).error(), upgrade);
  EXPECT_THAT(change_protocol({}).error(), upgrade) << "release 0.1 says nothing";
  other.protocols.emplace_back("next");
  EXPECT_EQ(change_protocol(other).error(), to_string(replica::Failure::invalid)) << "the replica was asked";
}

TEST_F(FitTest, ABrokenInvariantStopsTheNodeWithItsReason) {
  auto c = config();
  c.keyspaces.front().protocol = [](const rl::Settings& settings, Recovered recovered) {
    auto solo = std::make_unique<Solo>(settings, std::move(recovered));
    solo->broken = "two leaders";
    return solo;
  };
  const auto ended = with_node(std::move(c), [](Node&) {});
  ASSERT_FALSE(ended);
  EXPECT_THAT(ended.error(), testing::HasSubstr("an invariant is broken: two leaders"));
}

}  // namespace
}  // namespace quorate::runtime::test
