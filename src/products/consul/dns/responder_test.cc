#include "consul/dns/responder.h"

#include <set>

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "consul/dns/testing/reading.h"
#include "consul/model/test_support.h"

namespace quorate::api::dns {
namespace {

namespace consul = models::consul;
using consul::Status;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::UnorderedElementsAre;

constexpr int kNoName = 3, kFailure = 2;

struct Dns : ::testing::Test {
  Dns() {
    add(n1, {.id = "w1", .name = "web", .tags = {"v1", "a.b"}, .port = 80, .weights = {5, 2}});
    add(n2, {.id = "w2", .name = "Web", .address = "10.0.2.2", .port = 81});
  }
  void run(consul::Operation operation) {
    const auto result = state.run(std::move(operation));
    ASSERT_EQ(result.fault, consul::Fault::none) << result.why;
  }
  void add(const consul::Node& node, const consul::Service& service) { run(consul::Register{node, service}); }
  void mark(const std::string& id, Status status) {
    run(consul::Register{n1, {}, {{.id = "c", .name = "c", .status = status, .service_id = id}}});
  }
  void crowd(int instances) {
    for (int i = 0; i < instances; ++i)
      add(n2, {.id = std::to_string(i),
               .name = "many",
               .address = fmt::format("10.1.{}.{}", i / 256, i % 256),
               .port = 1});
  }
  testing::Reading send(const std::string& packet, Over over = Over::udp) {
    if (!responder) responder.emplace(state.model, settings, 1);
    EXPECT_TRUE(responder->respond(packet, over, out));
    return testing::read_response(out).value();
  }
  testing::Reading ask(std::string_view name, Type type = Type::a, std::uint16_t edns = 0,
                       Over over = Over::udp) {
    return send(testing::question(name, type, edns), over);
  }

  const consul::Node n1{.name = "n1", .address = "10.0.0.1", .meta = {{"rack", "a"}}};
  const consul::Node n2{.name = "n2", .address = "fd00::2"};
  consul::TestModel state;
  Settings settings;
  std::optional<Responder> responder;
  std::string out;
};

TEST_F(Dns, AServiceHasItsAddresses) {
  add(n1, {.id = "w3", .name = "web", .port = 82});
  add(n2, {.id = "w4", .name = "web", .port = 83});
  for (const std::string name :
       {"web.service.consul", "WEB.Service.DC1.Consul", "_web._tcp.consul", "_web._tcp.dc1.consul"})
    EXPECT_THAT(ask(name).answer, UnorderedElementsAre(name + " 0 A 10.0.0.1", name + " 0 A 10.0.2.2"));
  for (const std::string name :
       {"V1.web.service.consul", "a.b.web.service.consul", "_web._v1.service.consul"})
    EXPECT_THAT(ask(name).answer, ElementsAre(name + " 0 A 10.0.0.1"));
  EXPECT_THAT(ask("web.service.consul", Type::aaaa).answer, ElementsAre("web.service.consul 0 AAAA fd00::2"));
}

TEST_F(Dns, SrvPointsToNamesThatResolve) {
  const auto found = ask("web.service.consul", Type::srv);
  EXPECT_THAT(found.answer, UnorderedElementsAre("web.service.consul 0 SRV 1 5 80 n1.node.dc1.consul",
                                                 "web.service.consul 0 SRV 1 1 81 0a000202.addr.dc1.consul"));
  EXPECT_THAT(found.additional,
              UnorderedElementsAre("n1.node.dc1.consul 0 A 10.0.0.1", "0a000202.addr.dc1.consul 0 A 10.0.2.2",
                                   "n1.node.dc1.consul 0 TXT rack=a"));
  EXPECT_THAT(ask("0a000202.addr.dc1.consul").answer, ElementsAre("0a000202.addr.dc1.consul 0 A 10.0.2.2"));
  add({.name = "no host name", .address = "10.0.0.3"}, {.id = "o", .name = "odd", .port = 1});
  EXPECT_THAT(ask("odd.service.consul", Type::srv).answer,
              ElementsAre(::testing::EndsWith(" 0a000003.addr.dc1.consul")));
}

TEST_F(Dns, AnswersFollowHealth) {
  const auto v1 = [&] { return ask("v1.web.service.consul", Type::srv); };
  EXPECT_THAT(v1().answer, ElementsAre(::testing::HasSubstr("SRV 1 5 80")));
  mark("w1", Status::warning);
  EXPECT_THAT(v1().answer, ElementsAre(::testing::HasSubstr("SRV 1 2 80")));
  mark("w1", Status::critical);
  EXPECT_EQ(v1().code, kNoName);
  mark("w1", Status::warning);
  settings.only_passing = true;
  responder.reset();
  EXPECT_EQ(v1().code, kNoName);
}

TEST_F(Dns, NamesOnTheWayToOthersExist) {
  for (const char* name : {"consul", "service.consul", "dc1.consul", "node.dc1.consul", "_tcp.service.consul",
                           "_tcp.consul", "b.web.service.consul", "n2.node.consul"}) {
    const auto found = ask(name);
    EXPECT_EQ(found.code, 0) << name;
    EXPECT_THAT(found.answer, IsEmpty());
    EXPECT_THAT(found.authority, ElementsAre("consul 0 SOA ns.consul"));
  }
  for (const char* name : {"db.service.consul", "x.web.service.consul", "n3.node.consul", "web.consul",
                           "q.query.consul", "zz.addr.consul", "web.connect.consul"})
    EXPECT_EQ(ask(name).code, kNoName) << name;
  for (const char* name : {"example.com", "xconsul", "web.service.dc2.consul", "9.0.0.10.in-addr.arpa"})
    EXPECT_EQ(ask(name).code, kFailure) << name;
}

TEST_F(Dns, NodesServersAndPointers) {
  add(n1, {.id = "consul", .name = "consul", .port = 1});
  EXPECT_THAT(ask("n1.node.consul", Type::txt).answer, ElementsAre("n1.node.consul 0 TXT rack=a"));
  EXPECT_THAT(ask("consul", Type::ns).answer, ElementsAre("consul 0 NS n1.node.dc1.consul"));
  EXPECT_THAT(ask("consul", Type::soa).answer, ElementsAre("consul 0 SOA ns.consul"));
  EXPECT_THAT(ask("1.0.0.10.in-addr.arpa", Type::ptr).answer,
              ElementsAre(::testing::EndsWith("PTR n1.node.dc1.consul")));
  EXPECT_THAT(ask("2.2.0.10.in-addr.arpa", Type::ptr).answer,
              ElementsAre(::testing::EndsWith("PTR Web.service.dc1.consul")));
  std::string nibbles = "2.";
  for (int i = 0; i < 29; ++i) nibbles += "0.";
  EXPECT_THAT(ask(nibbles + "d.F.ip6.arpa", Type::ptr).answer,
              ElementsAre(::testing::EndsWith("PTR n2.node.dc1.consul")));
}

TEST_F(Dns, AHostNameIsAnAlias) {
  add(n1, {.id = "e", .name = "ext", .address = "db.example.com", .port = 5});
  add(n1, {.id = "i", .name = "in", .address = "n1.node.consul"});
  add(n1, {.id = "l", .name = "loop", .address = "loop.service.consul"});
  EXPECT_THAT(ask("ext.service.consul").answer, ElementsAre("ext.service.consul 0 CNAME db.example.com"));
  EXPECT_THAT(ask("ext.service.consul", Type::srv).answer,
              ElementsAre("ext.service.consul 0 SRV 1 1 5 db.example.com"));
  EXPECT_THAT(ask("in.service.consul").answer,
              ElementsAre("in.service.consul 0 CNAME n1.node.consul", "n1.node.consul 0 A 10.0.0.1"));
  EXPECT_THAT(ask("in.service.consul", Type::srv).additional, Contains("n1.node.consul 0 A 10.0.0.1"));
  EXPECT_EQ(ask("loop.service.consul").answer.size(), 1);
}

TEST_F(Dns, TheSizeBoundsAnAnswerAndEachTargetKeepsItsAddress) {
  crowd(1000);
  std::set<std::string> seen;
  for (int i = 0; i < 20; ++i) {
    const auto few = ask("many.service.consul");
    EXPECT_EQ(few.answer.size(), 3);
    EXPECT_FALSE(few.truncated);
    seen.insert(few.answer.begin(), few.answer.end());
  }
  EXPECT_GT(seen.size(), 40);
  EXPECT_EQ(ask("many.service.consul", Type::a, 0, Over::tcp).answer.size(), 1000);
  for (const int size : {513, 1232, 8192, 40'000}) {
    const auto found = ask("many.service.consul", Type::srv, static_cast<std::uint16_t>(size));
    EXPECT_LE(out.size(), size);
    EXPECT_GT(out.size(), size - 100);
    EXPECT_EQ(found.additional.size(), found.answer.size());
  }
  settings.enable_truncate = true;
  responder.reset();
  EXPECT_TRUE(ask("many.service.consul").truncated);
  EXPECT_FALSE(ask("web.service.consul").truncated);
}

TEST_F(Dns, TextThatDoesNotFitAsksForTcp) {
  run(consul::Register{{.name = "big", .address = "10.0.0.9", .meta = {{"k", std::string(500, 'v')}}}});
  EXPECT_TRUE(ask("big.node.consul", Type::txt).truncated);
  EXPECT_FALSE(ask("big.node.consul").truncated);
  EXPECT_EQ(ask("big.node.consul", Type::txt, 0, Over::tcp).answer.size(), 1);
}

TEST_F(Dns, SettingsGiveTheDomainAndTheTtls) {
  settings = {.domain = "Corp.Example.", .datacenter = "west", .node_ttl = 9s};
  settings.service_ttl = {{"*", 1s}, {"w*", 2s}, {"We*", 3s}, {"wet", 4s}};
  add(n1, {.id = "d", .name = "db"});
  EXPECT_THAT(ask("v1.web.service.corp.example", Type::srv).answer,
              ElementsAre("v1.web.service.corp.example 3 SRV 1 5 80 n1.node.west.corp.example"));
  EXPECT_THAT(ask("db.service.west.corp.example").answer, ElementsAre(::testing::HasSubstr(" 1 A ")));
  EXPECT_THAT(ask("n1.node.corp.example").answer, ElementsAre(::testing::HasSubstr(" 9 A ")));
  EXPECT_FALSE(Zone({.domain = "a..b"}).valid());
}

TEST_F(Dns, APreparedQueryChooses) {
  settings.node = "n2";
  consul::Query query{
      .id = "11111111-1111-1111-1111-111111111111", .name = "q", .service = "web", .near = "_agent"};
  run(consul::SetQuery{query, true});
  for (int i = 0; i < 20; ++i)
    EXPECT_THAT(ask("q.query.consul").answer,
                ElementsAre("q.query.consul 0 A 10.0.2.2", "q.query.consul 0 A 10.0.0.1"));
  query.tags = {"v1"};
  query.dns_ttl = 7s;
  query.dns_ttl_text = "7s";
  run(consul::SetQuery{query, false});
  EXPECT_THAT(ask("q.query.consul").answer, ElementsAre("q.query.consul 7 A 10.0.0.1"));
}

TEST_F(Dns, ItShowsWhatItsTokenMaySee) {
  settings.caller = consul::Caller{.secret = "22222222-2222-2222-2222-222222222222"};
  EXPECT_EQ(ask("web.service.consul").code, kFailure);
  consul::Policy policy{.id = "33333333-3333-3333-3333-333333333333", .name = "p"};
  run(consul::SetPolicy{policy, true});
  run(consul::SetToken{{.accessor = "44444444-4444-4444-4444-444444444444",
                        .secret = settings.caller->secret,
                        .policies = {policy.id}}});
  EXPECT_EQ(ask("web.service.consul").code, kNoName);
  EXPECT_EQ(ask("n1.node.consul").code, kNoName);
  EXPECT_THAT(ask("1.0.0.10.in-addr.arpa", Type::ptr).answer, IsEmpty());
  policy.rules = {{consul::Resource::service, "", true, consul::Access::read},
                  {consul::Resource::node, "n1", false, consul::Access::read}};
  run(consul::SetPolicy{policy, false});
  EXPECT_THAT(ask("web.service.consul").answer, ElementsAre("web.service.consul 0 A 10.0.0.1"));
}

TEST_F(Dns, WithoutACatalogNoNameIsDenied) {
  for (const char* node : {"n1", "n2"}) run(consul::Deregister{node});
  EXPECT_EQ(ask("web.service.consul").code, kFailure);
}

TEST_F(Dns, ABadRequestGetsItsCode) {
  const std::string good = testing::question("web.service.consul", Type::a, 1232);
  const auto with = [&](std::size_t at, char byte) { return std::string(good).replace(at, 1, 1, byte); };
  for (std::size_t size = 12; size < good.size(); ++size)
    EXPECT_EQ(send(good.substr(0, size)).code, 1) << size;
  EXPECT_EQ(send(with(5, 2)).code, 1);                 // two questions
  EXPECT_EQ(send(with(12, '\xc0')).code, 1);           // a pointer
  EXPECT_EQ(send(with(2, 0x28)).code, 4);              // UPDATE
  EXPECT_EQ(send(with(good.size() - 12, 3)).code, 5);  // class CHAOS
  EXPECT_EQ(send(with(good.size() - 5, 1)).code, 16);  // EDNS 1
  EXPECT_EQ(ask("consul", Type::axfr).code, 4);
  EXPECT_FALSE(responder->respond(with(2, '\x80'), Over::udp, out));
  EXPECT_FALSE(responder->respond(good.substr(0, 11), Over::udp, out));
}

}  // namespace
}  // namespace quorate::api::dns
