#include "consul/dns/server.h"

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ip/udp.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>
#include <gmock/gmock.h>

#include "consul/dns/testing/reading.h"
#include "consul/model/test_support.h"

namespace quorate::api::dns {
namespace {

namespace asio = boost::asio;

struct DnsPort : ::testing::Test {
  DnsPort() { state.run(models::consul::Register{{.name = "n", .address = "10.0.0.1"}}); }
  const std::string request = testing::question("n.node.consul", Type::a);
  asio::io_context io{1};
  models::consul::TestModel state;
  Server server{io, state.model, {}};
};

TEST_F(DnsPort, AnswersMoreDatagramsThanABatch) {
  asio::ip::udp::socket client(io);
  client.connect({asio::ip::make_address("127.0.0.1"), server.listen("127.0.0.1", 0).value()});
  for (int i = 0; i < 50; ++i) {
    client.send(asio::buffer("junk", 4));
    client.send(asio::buffer(request));
  }
  for (int i = 0; i < 50; ++i) {
    while (client.available() == 0) io.run_one();
    std::string response(512, '\0');
    response.resize(client.receive(asio::buffer(response)));
    ASSERT_THAT(testing::read_response(response)->answer,
                ::testing::ElementsAre("n.node.consul 0 A 10.0.0.1"));
  }
}

TEST_F(DnsPort, AnswersAllThatIsPipelinedOverTcp) {
  asio::ip::tcp::socket client(io);
  client.connect({asio::ip::make_address("127.0.0.1"), server.listen("localhost", 0).value()});
  constexpr std::size_t kRequests = 10'000;
  const std::size_t each = 2 + request.size() + 16;
  std::string requests;
  for (std::size_t i = 0; i < kRequests; ++i) {
    append16(requests, request.size());
    requests += request;
  }
  std::string responses(kRequests * each, '\0');
  bool done = false;
  asio::async_write(client, asio::buffer(requests), [](auto, auto) {});
  asio::async_read(client, asio::buffer(responses), [&](auto, auto) { done = true; });
  while (!done) io.run_one();
  EXPECT_EQ(server.queries(), kRequests);
  EXPECT_EQ(testing::read_response(responses.substr(responses.size() - each + 2)).value().answer.size(), 1);
}

TEST_F(DnsPort, APortThatIsTakenIsNamed) {
  const asio::ip::udp::socket taken(io, {asio::ip::make_address("127.0.0.1"), 0});
  const auto port = taken.local_endpoint().port();
  EXPECT_THAT(server.listen("127.0.0.1", port).error(), ::testing::HasSubstr(std::to_string(port)));
}

}  // namespace
}  // namespace quorate::api::dns
