// The client against four mock nodes over one real model. Each test scripts what some of them do wrong.
#include "etcd/proxy/client/client.h"

#include "api/proto/signed.pb.h"
#include "etcd/api/errors.h"
#include "etcd/api/wire.h"
#include "etcd/model/test_support.h"
#include "http/grpc.h"
#include "http/listener.h"

namespace quorate::proxy {
namespace {

struct MockNode final : http::Handler, http::CallHost {
  using Serve = std::function<void(http::CallPtr, http::Message)>;
  MockNode(client::Loop& loop, Serve given) : serve(std::move(given)), listener(loop.io(), *this) {}

  void handle(http::Exchange& exchange) override {
    const std::string path(exchange.path());
    http::grpc::serve(exchange, *this,
                      methods.emplace(path, http::Method{.path = path, .call = serve}).first->second);
  }
  Status admit(const http::Call&) override { return {}; }
  void started(const http::Method&) override {}
  void handled(const http::Method&, Code, http::Clock::duration) override {}

  Serve serve;
  std::map<std::string, http::Method> methods;
  http::Listener listener;
};

class VotingClient : public ::testing::Test {
 protected:
  VotingClient() {
    client::Options options;
    options.dial_timeout = options.command_timeout = 60s;
    for (std::size_t node = 0; node < 4; ++node) {
      auto& mock =
          mocks.emplace_back(loop, [this, node](const http::CallPtr& call, const http::Message& message) {
            serve(node, call, std::string(message.view()));
          });
      EXPECT_TRUE(mock.listener.listen("127.0.0.1", 0));
      options.endpoints.push_back(
          client::parse_endpoint("127.0.0.1:" + std::to_string(mock.listener.port())).value());
    }
    cluster = Client::create(loop, options, random_key()).value();
    put.set_key("k");
    put.set_value("new");
    get.set_key("k");
  }

  static void reply(http::Call& call, std::size_t node, std::int64_t revision, Bytes body) {
    api::etcd::Front front;
    front.header(77, node + 1, revision, node + 1);
    call.reply(front.view(), std::move(body));
  }

  void serve(std::size_t node, const http::CallPtr& call, const std::string& message) {
    if (call->method().path == identify_path) return reply(*call, node, 0, {});
    if (call->method().path == client::rpc::range.path) {
      const auto result = reads.contains(node) ? reads[node] : store.model().range(get);
      return reply(*call, node, result.revision, result.body);
    }
    const auto request = parsed<quoratepb::SubmitRequest>(message).value();
    const auto told = models::etcd::SignedBatch::parse(Bytes::copy(request.batch()));
    waiting.emplace_back(told ? told->name : request.name(), call);
    if (told && !told->batch.commands.empty()) {
      held = request.batch();
      if (intercept && intercept(*call, told->batch)) return;
    }
    if (told) receipts.emplace(told->name, apply(request.batch()));
    for (const auto& [name, waiter] : waiting) {
      if (receipts.contains(name)) reply(*waiter, node, 0, receipts[name]);
    }
  }

  Bytes apply(const std::string& form) {
    quoratepb::SubmitResponse response;
    response.set_receipt(store.apply(command(models::etcd::Op::signed_batch, form)).body.str());
    return Bytes::adopt(response.SerializeAsString());
  }

  // Puts all values at once. Returns how many succeeded.
  int put_all(const std::vector<std::string>& values) {
    std::size_t answered = 0;
    int succeeded = 0;
    for (const auto& value : values) {
      put.set_value(value);
      cluster->call(client::rpc::put, put, {}, [&](const auto& outcome) {
        ++answered;
        if (outcome) ++succeeded;
      });
    }
    loop.run_until([&] { return answered == values.size(); });
    return succeeded;
  }

  client::Loop loop;
  models::etcd::test::Replica store;
  std::deque<MockNode> mocks;
  std::vector<std::pair<std::string, http::CallPtr>> waiting;
  std::map<std::string, Bytes> receipts;
  std::map<std::size_t, models::etcd::Result> reads;  // what a node answers in place of the truth
  std::function<bool(http::Call&, const models::etcd::Batch&)> intercept;  // true: the batch is not proposed
  std::string held;                                                        // the last batch with commands
  std::unique_ptr<Client> cluster;
  pb::PutRequest put;
  pb::RangeRequest get;
};

TEST_F(VotingClient, CommandsShareASignature) {
  EXPECT_EQ(put_all(std::vector<std::string>(100, "v")), 100);
  EXPECT_EQ(store.model().revision(), 101);
  EXPECT_EQ(receipts.size(), 2U) << "one batch opens the session";
}

TEST_F(VotingClient, ARelayCanNotFakeAWrite) {
  bool lied = false;
  intercept = [&](http::Call& call, const auto&) {
    if (std::exchange(lied, true)) return false;
    const models::etcd::Receipt fake{.results = {codec::encode(models::etcd::Result{{}, 99, {}})}};
    quoratepb::SubmitResponse response;
    response.set_receipt(codec::encode(fake).str());
    reply(call, 0, 0, Bytes::adopt(response.SerializeAsString()));
    return true;
  };
  EXPECT_EQ(cluster->call(client::rpc::put, put).value().header().revision(), 2);
  apply(held);
  EXPECT_EQ(store.model().revision(), 2);
}

TEST_F(VotingClient, ARefusedWriteCanNotBeAppliedLater) {
  intercept = [&](http::Call& call, const auto&) {
    call.finish(api::etcd::fault::invalid_auth_token);
    return true;
  };
  EXPECT_EQ(cluster->call(client::rpc::put, put).error().code, Code::unauthenticated);
  apply(held);
  EXPECT_EQ(store.show("k"), "");
}

TEST_F(VotingClient, AWriteThatWasAppliedIsNotReportedAsRefused) {
  intercept = [&](http::Call& call, const auto&) {
    apply(held);
    call.finish(api::etcd::fault::invalid_auth_token);
    return true;
  };
  EXPECT_EQ(cluster->call(client::rpc::put, put).value().header().revision(), 2);
  EXPECT_EQ(store.model().revision(), 2);
}

TEST_F(VotingClient, ARefusedCommandDoesNotFailItsNeighbours) {
  intercept = [&](http::Call& call, const models::etcd::Batch& batch) {
    if (std::ranges::any_of(batch.commands, [](const Bytes& one) { return one.size() > 100; }))
      call.finish(api::etcd::fault::request_too_large);
    return !call.open();
  };
  EXPECT_EQ(put_all({"a", std::string(100, 'b'), "c"}), 2);
  EXPECT_EQ(store.model().revision(), 3);
}

TEST_F(VotingClient, AnAgreedReadIsNotOrdered) {
  store.put("k", "v");
  EXPECT_EQ(cluster->call(client::rpc::range, get).value().count(), 1);
  EXPECT_EQ(cluster->ordered_reads(), 0U);
}

TEST_F(VotingClient, ALiarAndALaggardMakeNoStaleRead) {
  reads[0] = reads[1] = store.model().range(get);
  store.put("k", "v");
  EXPECT_EQ(cluster->call(client::rpc::range, get).value().count(), 1);
  EXPECT_EQ(cluster->ordered_reads(), 1U);
}

TEST_F(VotingClient, ALiarCanNotChooseTheRevisionOfARead) {
  reads[0].revision = 99;
  EXPECT_EQ(cluster->call(client::rpc::range, get).value().header().revision(), 1);
}

}  // namespace
}  // namespace quorate::proxy
