#include "consul/api/checks/runner.h"

#include <deque>
#include <map>

#include <boost/asio/post.hpp>
#include <gmock/gmock.h>

#include "api/proto/health.pb.h"
#include "consul/api/checks/http_dialogue.h"
#include "consul/api/checks/probe.h"
#include "consul/api/checks/streak.h"
#include "http/grpc.h"
#include "http/listener.h"
#include "tls/testing/authority.h"

namespace quorate::api::checks {
namespace {

using boost::asio::ip::make_address;
using testing::AllOf;
using testing::EndsWith;
using testing::HasSubstr;
using testing::Not;

// Knows its own names, and dials nothing but 127.0.0.1, whatever the guard lets through.
class MockNetwork final : public Network {
 public:
  using Network::Network;
  Pending resolve(const std::string& host, std::function<void(Found)> done) override {
    boost::system::error_code not_literal;
    const auto literal = make_address(host, not_literal);
    if (!not_literal) return soon(std::vector{literal}, std::move(done));
    return soon(names.contains(host) ? Found(names[host]) : std::unexpected("no such name"), std::move(done));
  }
  Pending dial(std::vector<boost::asio::ip::tcp::endpoint> addresses, net::Connected done) override {
    for (const auto& each : addresses) dialled.push_back(each.address().to_string());
    std::erase_if(addresses, [](const auto& each) { return each.address() != make_address("127.0.0.1"); });
    return Network::dial(std::move(addresses), std::move(done));
  }

  std::map<std::string, std::vector<boost::asio::ip::address>> names = {
      {"web.test", {make_address("127.0.0.1")}},
      {"local.test", {make_address("169.254.7.7")}},
      {"both.test", {make_address("169.254.7.7"), make_address("127.0.0.1")}}};
  std::vector<std::string> dialled;
};

// Gives the next of its answers to each request, or the last one again. It also serves gRPC's health.
class Site final : public http::Handler, http::CallHost {
 public:
  explicit Site(boost::asio::io_context& io, tls::Context* tls = nullptr, bool grpc = false)
      : listener_(io, *this, {}, tls) {
    if (!grpc) listener_.speak([this](http::Connection&) { return std::make_unique<Script>(*this); });
    EXPECT_TRUE(listener_.listen("127.0.0.1", 0));
    check_.call = [](const http::CallPtr& call, const http::Message& message) {
      ::grpc::health::v1::HealthCheckRequest request;
      request.ParseFromString(std::string(message.view()));
      if (request.service() == "none") return call->finish({http::Code::not_found, "unknown service"});
      ::grpc::health::v1::HealthCheckResponse response;
      response.set_status(request.service() == "a/down" ? response.NOT_SERVING : response.SERVING);
      call->reply({}, Bytes::adopt(response.SerializeAsString()));
    };
  }
  [[nodiscard]] std::string at(const std::string& host = "127.0.0.1") const {
    return host + ":" + std::to_string(listener_.port());
  }

  std::deque<std::string> answers = {"HTTP/1.1 200 OK\r\n\r\nfine"};  // empty text: it stays silent
  std::vector<std::string> requests;

 private:
  struct Script final : http::Session {
    explicit Script(Site& its_site) : site(its_site) {}
    bool received(std::string_view data) override {
      if (std::exchange(asked, true)) return true;
      site.requests.emplace_back(data);
      answer = site.answers.front();
      if (site.answers.size() > 1) site.answers.pop_front();
      return true;
    }
    bool produce(std::string& out, std::size_t) override {
      answered = answered || !answer.empty();
      out += std::exchange(answer, {});
      return true;
    }
    [[nodiscard]] bool over() const override { return answered; }
    [[nodiscard]] bool idle() const override { return false; }
    [[nodiscard]] bool reading_head() const override { return false; }
    void tick(http::Clock::time_point) override {}
    void begin_shutdown() override {}
    Site& site;
    std::string answer;
    bool asked = false;
    bool answered = false;
  };
  void handle(http::Exchange& exchange) override { http::grpc::serve(exchange, *this, check_); }
  http::Status admit(const http::Call&) override { return {}; }
  void started(const http::Method&) override {}
  void handled(const http::Method&, http::Code, http::Clock::duration) override {}

  http::Method check_{.path = "/grpc.health.v1.Health/Check"};
  http::Listener listener_;
};

std::string moved(int status, const std::string& to) {
  return "HTTP/1.1 " + std::to_string(status) + " Moved\r\nLocation: " + to + "\r\nContent-Length: 0\r\n\r\n";
}

MATCHER_P2(Is, status, output, "") {
  *result_listener << static_cast<int>(arg.status) << ": " << arg.output;
  return arg.status == status && testing::Value(arg.output, output);
}

struct Checks : testing::Test {
  Result once(Definition definition) {
    definition.interval = 1h;
    if (definition.timeout == 0s) definition.timeout = 1min;
    std::optional<Result> found;
    Runner runner(io, settings, [&](const std::string&, const Result& result) { found = result; });
    runner.run("c", definition);
    while (!found) io.run_one();
    return *found;
  }
  [[nodiscard]] Definition page() const { return {.target = "http://" + site.at() + "/health"}; }
  Result answering(std::string answer) {
    site.answers = {std::move(answer)};
    return once(page());
  }

  boost::asio::io_context io{1};
  MockNetwork network{io};
  Settings settings{.least_interval = 1ms, .network = &network};
  Site site{io};
};

TEST_F(Checks, TheStatusOfHttpDecides) {
  EXPECT_THAT(once(page()), Is(Status::passing, "HTTP GET " + page().target + ": 200 OK Output: fine"));
  EXPECT_THAT(answering("HTTP/1.1 204 No Content\r\n\r\n"), Is(Status::passing, HasSubstr("204")));
  EXPECT_THAT(answering("HTTP/1.0 429 Slow\r\n\r\nbusy"), Is(Status::warning, EndsWith("busy")));
  EXPECT_THAT(answering("HTTP/1.1 503 \r\n\r\n"), Is(Status::critical, HasSubstr("503")));
  EXPECT_THAT(answering("HTTP/1.1 103 Hints\r\n\r\nHTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
                        "1\r\na\r\n2\r\nbc\r\n0\r\n\r\n"),
              Is(Status::passing, EndsWith("Output: abc")));
}

TEST_F(Checks, ABrokenAnswerIsCritical) {
  EXPECT_THAT(answering("SSH-2.0-OpenSSH\r\n\r\n"), Is(Status::critical, HasSubstr("not HTTP")));
  EXPECT_THAT(answering("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nhalf"),
              Is(Status::critical, HasSubstr("closed")));
  site.answers = {""};
  auto silent = page();
  silent.timeout = 20ms;
  EXPECT_THAT(once(silent), Is(Status::critical, EndsWith("time-out of 0.02s")));
  EXPECT_THAT(once({.target = "http://nobody.test/"}), Is(Status::critical, HasSubstr("lookup nobody.test")));
}

TEST_F(Checks, TheOutputIsTheEndOfTheBodyAsUtf8) {
  EXPECT_THAT(answering("HTTP/1.1 200 OK\r\n\r\n" + std::string(8U << 20U, 'a') + std::string(4096, 'b')),
              Is(Status::passing, EndsWith("Output: " + std::string(4096, 'b'))));
  site.answers = {"HTTP/1.1 200 OK\r\n\r\nxxé€\xff"};
  auto small = page();
  small.output_max_size = 5;
  EXPECT_THAT(once(small), Is(Status::passing, EndsWith("Output: \uFFFD€\uFFFD")));
  EXPECT_EQ(as_utf8("\xed\xa0\x80"), "\uFFFD\uFFFD\uFFFD");
}

TEST_F(Checks, TheRequestIsAsDefined) {
  const auto found = once({.target = "http://me:secret@" + site.at() + "/h?x=1",
                           .method = "POST",
                           .headers = {{"host", "shop"}, {"X-A", "1"}, {"X-A", "2"}, {"accept", "a/b"}},
                           .body = "ping"});
  EXPECT_THAT(found, Is(Status::passing, Not(HasSubstr("secret"))));
  EXPECT_EQ(site.requests.at(0),
            "POST /h?x=1 HTTP/1.1\r\nHost: shop\r\nConnection: close\r\nX-A: 1\r\nX-A: 2\r\naccept: a/b\r\n"
            "User-Agent: Consul Health Check\r\nAuthorization: Basic bWU6c2VjcmV0\r\nContent-Length: "
            "4\r\n\r\nping");
  site.answers = {"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n"};
  EXPECT_EQ(once({.target = page().target, .method = "HEAD"}).status, Status::passing);
}

TEST_F(Checks, RedirectsAreFollowedAndSecretsStayWithTheirHost) {
  site.answers = {moved(307, "a"), moved(302, "http://" + site.at("web.test") + "/b"), site.answers[0]};
  EXPECT_THAT(once({.target = page().target, .method = "PUT", .headers = {{"Cookie", "c"}}, .body = "ping"}),
              Is(Status::passing, EndsWith("fine")));
  EXPECT_THAT(site.requests.at(1), AllOf(HasSubstr("PUT /a "), HasSubstr("Cookie"), EndsWith("ping")));
  EXPECT_THAT(site.requests.at(2),
              AllOf(HasSubstr("GET /b "), Not(HasSubstr("Cookie")), EndsWith("\r\n\r\n")));
  EXPECT_THAT(answering(moved(301, "/again")), Is(Status::critical, EndsWith("after 10 redirects")));
  EXPECT_EQ(site.requests.size(), 13);
  EXPECT_THAT(once({.target = page().target, .disable_redirects = true}),
              Is(Status::critical, HasSubstr("301")));
}

TEST_F(Checks, WhatIsNotAllowedIsNeverDialled) {
  const auto refused = Is(Status::critical, HasSubstr("169.254.7.7 is not among"));
  EXPECT_THAT(once({.target = "http://169.254.7.7/"}), refused);
  EXPECT_THAT(once({.target = "http://local.test/"}), refused);
  EXPECT_THAT(once({.kind = Kind::tcp, .target = "local.test:80"}), refused);
  EXPECT_THAT(once({.kind = Kind::grpc, .target = "local.test:80"}), refused);
  EXPECT_THAT(network.dialled, testing::IsEmpty());
  EXPECT_EQ(once({.target = "http://" + site.at("both.test")}).status, Status::passing);
  EXPECT_THAT(answering(moved(302, "http://169.254.7.7/")), refused);
  EXPECT_THAT(answering(moved(307, "//local.test/")), refused);
  EXPECT_THAT(network.dialled, testing::ElementsAre("127.0.0.1", "127.0.0.1", "127.0.0.1"));
  settings.targets = Targets::parse({"10.0.0.0/8"}).value();
  EXPECT_THAT(once({.target = "http://" + site.at("web.test")}),
              Is(Status::critical, HasSubstr("not among")));
  EXPECT_EQ(network.dialled.size(), 3);
}

TEST_F(Checks, AWrongDefinitionIsRefused) {
  Runner runner(io, settings, nullptr);
  const auto why = [&](const Definition& definition) { return runner.accepts(definition).error(); };
  EXPECT_TRUE(runner.accepts(page()));
  EXPECT_THAT(why({.target = "localhost/health"}), HasSubstr("http://"));
  EXPECT_THAT(why({.kind = Kind::tcp, .target = "localhost"}), HasSubstr("no port"));
  EXPECT_THAT(why({.kind = Kind::tcp, .target = "[fe80::1]:80"}), HasSubstr("not among"));
  EXPECT_THAT(why({.target = "http://a", .method = "GET /"}), HasSubstr("Method"));
  EXPECT_THAT(why({.target = "http://a", .headers = {{"X", "a\r\nY: b"}}}), HasSubstr("line break"));
  EXPECT_THAT(why({.target = "http://a", .output_max_size = 65'537}), HasSubstr("65536"));
}

TEST_F(Checks, TcpAndGrpc) {
  EXPECT_THAT(once({.kind = Kind::tcp, .target = site.at()}),
              Is(Status::passing, "TCP connect " + site.at() + ": Success"));
  const std::string closed = Site(io).at();
  EXPECT_THAT(once({.kind = Kind::tcp, .target = closed}), Is(Status::critical, HasSubstr("refused")));
  const Site rpc(io, nullptr, true);
  EXPECT_THAT(once({.kind = Kind::grpc, .target = rpc.at()}),
              Is(Status::passing, "gRPC check " + rpc.at() + ": success"));
  EXPECT_THAT(once({.kind = Kind::grpc, .target = rpc.at() + "/a/down"}),
              Is(Status::critical, EndsWith("NOT_SERVING")));
  EXPECT_THAT(once({.kind = Kind::grpc, .target = rpc.at() + "/none"}),
              Is(Status::critical, EndsWith("unknown service")));
  EXPECT_EQ(once({.kind = Kind::grpc, .target = site.at()}).status, Status::critical);
}

TEST_F(Checks, TheSystemLooksNamesUp) {
  settings.network = nullptr;
  EXPECT_EQ(once({.target = "http://" + site.at("localhost")}).status, Status::passing);
}

TEST_F(Checks, TlsChecksTheCertificate) {
  tls::testing::Authority authority("checks");
  const tls::testing::Authority other("other");
  const auto files = authority.issue("site", {.cn = "site", .names = "DNS:shop.test"});
  tls::Settings served;
  served.certificate = files.certificate;
  served.key = files.key;
  served.verify = false;
  served.alpn = http::http_protocols;
  const auto context = tls::Context::open(tls::Side::server, served).value();
  const Site web(io, context.get());
  const Site rpc(io, context.get(), true);
  for (Definition each : {Definition{.target = "https://" + web.at()},
                          Definition{.kind = Kind::tcp, .target = web.at(), .use_tls = true},
                          Definition{.kind = Kind::grpc, .target = rpc.at(), .use_tls = true}}) {
    settings.ca = authority.ca();
    EXPECT_EQ(once(each).status, Status::critical);
    each.tls_server_name = "shop.test";
    EXPECT_THAT(once(each), Is(Status::passing, testing::_));
    settings.ca = other.ca();
    EXPECT_EQ(once(each).status, Status::critical);
    each.tls_skip_verify = true;
    EXPECT_THAT(once(each), Is(Status::passing, testing::_));
  }
}

TEST_F(Checks, ACheckRepeatsUntilItIsStopped) {
  const std::string good = site.answers[0];
  const std::string bad = "HTTP/1.1 500 No\r\n\r\n";
  site.answers = {good, bad, good, bad, bad};
  std::vector<Status> told;
  Runner runner(io, settings, [&](const std::string& id, const Result& result) {
    told.push_back(result.status);
    if (result.status == Status::critical) runner.stop(id);
  });
  runner.run("c", {.target = page().target, .timeout = 1min, .failures_before_critical = 2});
  while (runner.size() != 0) io.run_one();
  EXPECT_THAT(told, testing::ElementsAre(Status::passing, Status::passing, Status::critical));
  EXPECT_EQ(site.requests.size(), 5);
}

TEST_F(Checks, AReplacedCheckReportsNoMore) {
  site.answers.push_front("");
  std::optional<Result> found;
  Runner runner(io, settings, [&](const std::string&, const Result& result) { found = result; });
  runner.run("c", {.target = page().target, .timeout = 1h});
  while (site.requests.empty()) io.run_one();
  runner.run("c", {.target = page().target + "/new", .timeout = 1h});
  while (!found) io.run_one();
  EXPECT_THAT(*found, Is(Status::passing, HasSubstr("/new")));
}

TEST(Streak, CountsLikeResultsInARow) {
  const Definition definition{
      .target = "", .success_before_passing = 2, .failures_before_warning = 2, .failures_before_critical = 3};
  Streak streak;
  std::string told;
  for (const char found : std::string_view("pccccpcppw")) {
    const auto status = streak.note(definition, static_cast<Status>(std::string_view("pwc").find(found)));
    told += status ? "pwc"[static_cast<int>(*status)] : '-';
  }
  EXPECT_EQ(told, "p-wcc---pw");
}

TEST(HttpDialogue, TakesAnAnswerByteByByte) {
  HttpDialogue dialogue({.url = parse_url("http://a").value()}, 100);
  const std::string_view answer =
      "HTTP/1.1 200 OK\r\nx-a: 1\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nab\r\n0\r\n\r\n";
  std::string said;
  for (std::size_t i = 0; i < answer.size(); ++i) {
    EXPECT_FALSE(dialogue.ends_by_hang_up());
    ASSERT_EQ(dialogue.hear(answer.substr(i, 1), said), i + 1 == answer.size()) << i;
  }
  const auto response = dialogue.response();
  EXPECT_EQ(response.body, "ab");
  EXPECT_EQ(response.header("X-A"), "1");
}

}  // namespace
}  // namespace quorate::api::checks
