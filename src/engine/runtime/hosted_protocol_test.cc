// Protocols of the simulator's arena on real nodes: sockets, timers and a log on disk.
#include "runtime/hosted_protocol.h"

#include <atomic>
#include <thread>

#include <boost/asio/ip/tcp.hpp>

#include "registry/standalone.h"
#include "runtime/node_testing.h"

namespace quorate::runtime::hosted_protocol_test {
namespace {

// One protocol at one node. `begin` makes the first requests; `hear` returns true when it has heard enough.
template <class Protocol>
struct Script {
  std::function<void(NodeId, HostedProtocol<Protocol>&)> begin;
  std::function<bool(HostedProtocol<Protocol>&, const typename Protocol::Event&)> hear;
};

class Participants : public test::NodeTest {
 protected:
  // A bound socket keeps other programs away from its port. The node can still listen there.
  Participants() {
    using boost::asio::ip::tcp;
    for (int i = 0; i < 2; ++i) {
      auto& socket = ports_.emplace_back(idle_, tcp::v4());
      socket.set_option(tcp::socket::reuse_address(true));
      socket.bind({boost::asio::ip::address_v4::loopback(), 0});
    }
  }

  [[nodiscard]] NodeConfig one_of_two(NodeId self) {
    NodeConfig node = config(self.value);
    node.keyspaces.clear();
    for (const std::uint64_t id : {1U, 2U}) {
      const net::Address address{"127.0.0.1", ports_[id - 1].local_endpoint().port()};
      node.identity.initial[NodeId(id)] = {"node", {net::to_url(address)}, {}};
      if (id == self.value) node.listen = {address};
    }
    return node;
  }

  // Runs the nodes until each has heard enough.
  template <class Protocol, class Settings>
  void run(const char* name, Settings settings, const std::vector<NodeConfig>& configs,
           const Script<Protocol>& script) {
    using Factory = std::function<std::unique_ptr<Protocol>(const Settings&, Recovered)>;
    const auto& make = std::get<Factory>(registry::find_standalone(name)->make);
    struct Running {
      boost::asio::io_context context{1};
      std::atomic<bool> content = false;
      HostedProtocol<Protocol>* hosted = nullptr;
      std::unique_ptr<Node> node;
      std::jthread thread;
    };
    std::deque<Running> all;
    settings.members = {NodeId(1), NodeId(2)};
    for (NodeConfig each : configs) {
      Running* one = &all.emplace_back();
      settings.self = each.identity.node;
      const auto hear = [one, &script](const auto& event) {
        if (script.hear(*one->hosted, event)) one->content = true;
      };
      each.participants.push_back({name, [&](Node& node, KeyspaceId id, Recovered recovered) {
                                     auto hosted = std::make_unique<HostedProtocol<Protocol>>(
                                         node, id, make(settings, std::move(recovered)), hear);
                                     one->hosted = hosted.get();
                                     return hosted;
                                   }});
      auto node =
          Node::open(one->context, DataDirectory::open(path + "/" + to_string(settings.self)).value(), each);
      ASSERT_TRUE(node) << node.error();
      one->node = *std::move(node);
      if (script.begin) script.begin(settings.self, *one->hosted);
    }
    for (Running& one : all) one.thread = std::jthread([&one] { EXPECT_TRUE(one.node->run()); });
    const Instant deadline = now() + 60s;
    for (const Running& one : all) {
      while (!one.content && now() < deadline) std::this_thread::sleep_for(2ms);
      EXPECT_TRUE(one.content) << name;
    }
    for (const Running& one : all) one.node->stop();
  }

  [[nodiscard]] std::vector<NodeConfig> both() { return {one_of_two(NodeId(1)), one_of_two(NodeId(2))}; }

 private:
  boost::asio::io_context idle_;
  std::vector<boost::asio::ip::tcp::socket> ports_;
};

Script<dissemination::Protocol> news(bool publish) {
  return {[publish](NodeId self, auto& hosted) {
            if (publish && self == NodeId(1))
              hosted.ask(dissemination::Publish{Bytes::copy("key"), Bytes::copy("news")});
          },
          [](auto& /*hosted*/, const auto& event) {
            return std::get<dissemination::Delivered>(event).value.str() == "news";
          }};
}

TEST_F(Participants, GossipReachesAnotherNodeAndOutlivesItsRestart) {
  run("anti_entropy", dissemination::Settings(), both(), news(true));
  run("anti_entropy", dissemination::Settings(), {one_of_two(NodeId(2))}, news(false));
}

TEST_F(Participants, TheyShareANodeWithKeyspaces) {
  run("anti_entropy", dissemination::Settings(), {config()}, news(true));
  run("anti_entropy", dissemination::Settings(), {config()}, news(false));
  NodeConfig twice = config();
  twice.participants.push_back({"left", {}});
  EXPECT_THAT(with_node(twice, [](Node&) {}).error(), testing::HasSubstr("participant 'left'"));
}

TEST_F(Participants, ATransactionCommitsAtBothNodes) {
  namespace ac = atomic_commit;
  const ac::Begin transaction{1, {{NodeId(1), Bytes::copy("take")}, {NodeId(2), Bytes::copy("give")}}};
  const Script<ac::Protocol> script{[&](NodeId self, auto& hosted) {
                                      if (self == NodeId(1)) hosted.ask(transaction);
                                    },
                                    [&](auto& hosted, const ac::Event& event) {
                                      if (const auto* asked = std::get_if<ac::AskVote>(&event))
                                        hosted.ask(ac::Vote{asked->id, true, {}});
                                      // The coordinator aborts if the link is not up in time.
                                      if (const auto* ended = std::get_if<ac::Ended>(&event);
                                          ended != nullptr && !ended->committed)
                                        hosted.ask(transaction);
                                      const auto* outcome = std::get_if<ac::Outcome>(&event);
                                      if (outcome != nullptr) hosted.ask(ac::Done{outcome->id});
                                      return outcome != nullptr && outcome->committed;
                                    }};
  run("two_phase", ac::Settings{.self = {}, .members = {}, .round_trip = 100ms}, both(), script);
}

TEST_F(Participants, APaymentBecomesFinalAtBothMiners) {
  const Script<chain::Protocol> script{
      [](NodeId self, auto& hosted) {
        if (self == NodeId(1)) hosted.ask(chain::Submit{{Bytes::copy("genesis/1"), Bytes::copy("coin")}});
      },
      [](auto& /*hosted*/, const chain::Event& event) {
        const auto* block = std::get_if<chain::Final>(&event);
        return block != nullptr && !block->transactions.empty();
      }};
  run("pow", chain::Settings{.self = {}, .members = {}, .stakes = {}, .round_trip = 2ms, .genesis = now()},
      both(), script);
}

}  // namespace
}  // namespace quorate::runtime::hosted_protocol_test
