#include "net/seeds.h"

#include <random>

#include <gmock/gmock.h>

#include "net/dial.h"
#include "net/test_dns.h"

namespace quorate::net {
namespace {

struct SeedsTest : testing::Test {
  std::vector<std::string> expanded(std::string_view text, bool tls = false) {
    const auto seeds = expand_seeds(text, tls, mock.dns);
    if (!seeds) return {(seeds.error().passing ? "passing: " : "wrong: ") + seeds.error().words};
    std::vector<std::string> all;
    for (const Address& address : *seeds) all.push_back(to_url(address) + " " + address.ip);
    return all;
  }
  MockDns mock;
};

TEST_F(SeedsTest, AddressesAndUrls) {
  EXPECT_THAT(expanded(" 127.0.0.1:1, HTTP://127.0.0.2:2/ ,,[::1]:3,127.0.0.1:1\r\n", true),
              testing::ElementsAre("https://127.0.0.1:1 127.0.0.1", "http://127.0.0.2:2 127.0.0.2",
                                   "https://[::1]:3 ::1"));
}

TEST_F(SeedsTest, ANameGivesEachOfItsAddressesAndStaysTheHost) {
  for (const char* ip : {"::1", "127.0.0.2", "127.0.0.3"}) mock.host("srv", ip);
  EXPECT_THAT(expanded("srv:7,gone.test:7"),
              testing::ElementsAre("http://srv:7 127.0.0.2", "http://srv:7 127.0.0.3", "http://srv:7 ::1"));
}

TEST_F(SeedsTest, TheAddressIsDialledAndNotTheName) {
  boost::asio::io_context io;
  const boost::asio::ip::tcp::acceptor door(io, {boost::asio::ip::make_address("127.0.0.2"), 0});
  bool connected = false;
  dial(io, {.host = "127.0.0.3", .port = door.local_endpoint().port(), .ip = "127.0.0.2"},
       std::chrono::minutes(1), nullptr, [&](const auto& stream) { connected = stream.has_value(); });
  io.run();
  EXPECT_TRUE(connected);
}

TEST_F(SeedsTest, SrvRecordsByPriorityAndWeight) {
  for (const Service& service :
       {Service{2, 9, 1, "a.test"}, Service{1, 1, 2, "B.test"}, Service{1, 5, 3, "a.test"},
        Service{0, 0, 4, ""}, Service{0, 0, 5, "x,y=z.test"}})
    mock.service("_q._tcp.test", service);
  mock.host("a.test", "127.0.0.2");
  mock.host("b.test", "127.0.0.3");
  EXPECT_EQ(mock.dns.services("_q._tcp.test").value().size(), 3U);
  EXPECT_THAT(expanded("SRV:_q._tcp.test.", true),
              testing::ElementsAre("https://a.test:3 127.0.0.2", "https://b.test:2 127.0.0.3",
                                   "https://a.test:1 127.0.0.2"));
}

TEST_F(SeedsTest, AnAnswerTooLongForADatagram) {
  for (std::uint16_t port = 1; port <= 100; ++port) mock.service("many.test", {0, 0, port, "a.test"});
  mock.host("a.test", "127.0.0.2");
  EXPECT_EQ(expanded("srv:many.test").size(), 100U);
}

TEST_F(SeedsTest, ErrorsNameTheCause) {
  mock.host("a.test", "127.0.0.2");
  const std::pair<const char*, const char*> cases[] = {
      {" , ", "wrong: no seed is named"},
      {"a.test:1,a.test", "wrong: 'a.test' has no port"},
      {"a.test:1 a.test:2", "wrong: a seed has a blank"},
      {"srv:", "wrong: 'srv:' has no name"},
      {"srv:a.test:1", "wrong: 'srv:a.test:1' must be srv:NAME"},
      {"srv:a.test,b.test:1",
       "passing: no SRV record of a.test: the name has none; no address of b.test: there is no such name"}};
  for (const auto& [text, error] : cases)
    EXPECT_THAT(expanded(text), testing::ElementsAre(testing::StartsWith(error)));
  EXPECT_THAT(Dns{"a.test:53"}.services("a.test").error(), testing::HasSubstr("must be an IPv4 address"));
}

TEST_F(SeedsTest, AnyAnswerGivesOnlyUsableRecords) {
  for (std::uint16_t port = 1; port <= 3; ++port) mock.service("s.test", {0, 0, port, "a.test"});
  const std::string good = mock.answer_of_services("s.test");
  ASSERT_EQ(services_in(good).size(), 3U);
  std::mt19937 random(1);
  for (int round = 0; round < 5000; ++round) {
    std::string answer = good;
    for (auto changes = random() % 3 + 1; changes > 0; --changes)
      answer[random() % answer.size()] = static_cast<char>(random());
    if (random() % 8 == 0) answer.resize(random() % answer.size());
    for (const Service& service : services_in(answer)) {
      const auto address = parse_address(service.target + ":" + std::to_string(service.port));
      ASSERT_TRUE(address && service.target.find_first_of(",=\\") == std::string::npos) << service.target;
    }
  }
}

}  // namespace
}  // namespace quorate::net
