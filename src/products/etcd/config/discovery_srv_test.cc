#include "etcd/config/discovery_srv.h"

#include <gmock/gmock.h>

#include "etcd/config/etcd_flags.h"
#include "net/test_dns.h"

namespace quorate::server {
namespace {

struct DiscoverySrv : testing::Test {
  void member(const std::string& service, const std::string& host, const std::string& ip,
              std::uint16_t port = 2380) {
    mock.service(service + "._tcp.example.test", {0, 0, port, host});
    if (!ip.empty()) mock.host(host, ip);
  }
  void three(const std::string& service) {
    member(service, "c.test", "127.0.0.3");
    member(service, "a.test", "127.0.0.1");
    member(service, "b.test", "127.0.0.2");
  }
  static EtcdFlags flags_of(const std::string& name, const std::string& urls) {
    EtcdFlags flags;
    flags.name = name;
    flags.initial_advertise_peer_urls = urls;
    flags.discovery_srv = "example.test";
    return flags;
  }
  std::string cluster(const std::string& name, const std::vector<std::string>& urls,
                      const std::string& service = "") {
    SrvQuestion question{"example.test", service, name, {}};
    for (const auto& url : urls) question.advertised.push_back(net::parse_address(url).value());
    const auto found = discover_members(question, mock.dns);
    return found ? found->initial_cluster : found.error();
  }
  net::MockDns mock;
};

TEST_F(DiscoverySrv, TheOwnRecordGetsTheNameAndTheOthersNumbers) {
  three("_etcd-server");
  EXPECT_EQ(cluster("me", {"http://127.0.0.2:2380"}),
            "me=http://b.test:2380,0=http://a.test:2380,1=http://c.test:2380");
  EXPECT_EQ(cluster("0", {"http://b.test:2380"}),
            "0=http://b.test:2380,1=http://a.test:2380,2=http://c.test:2380");
}

TEST_F(DiscoverySrv, AServiceNameAndBothKindsOfRecords) {
  three("_etcd-server");
  member("_etcd-server-ssl-blue", "a.test", "", 1);
  member("_etcd-server-blue", "a.test", "", 2);
  member("_etcd-server-ssl-blue", "b.test", "", 1);
  member("_etcd-server-blue", "c.test", "", 2);
  EXPECT_EQ(cluster("me", {"https://b.test:1"}, "blue"),
            "me=https://b.test:1,0=http://a.test:2,1=http://c.test:2,0=https://a.test:1");
  EXPECT_EQ(cluster("me", {"https://a.test:1", "http://a.test:2"}, "blue"),
            "me=https://a.test:1,me=http://a.test:2,0=http://c.test:2,1=https://b.test:1");
}

TEST_F(DiscoverySrv, ErrorsNameTheCause) {
  EXPECT_EQ(cluster("me", {"http://a.test:2380"}),
            "no SRV record of _etcd-server-ssl._tcp.example.test: there is no such name; "
            "no SRV record of _etcd-server._tcp.example.test: there is no such name");
  three("_etcd-server");
  EXPECT_THAT(cluster("me", {"http://a.test:1"}),
              testing::HasSubstr("no SRV record leads there; they name http://a.test:2380, "));
  EXPECT_THAT(cluster("me", {"https://a.test:2380"}), testing::HasSubstr("https needs _etcd-server-ssl"));
  member("_etcd-server", "alias.test", "127.0.0.1");
  EXPECT_THAT(cluster("me", {"http://a.test:2380"}), testing::HasSubstr("keep one record"));
}

TEST_F(DiscoverySrv, AllMembersFoundOneCluster) {
  three("_etcd-server");
  member("_etcd-server", "late.test", "");
  const auto a = from_etcd_flags(flags_of("a", "http://127.0.0.1:2380"), mock.dns).value();
  EXPECT_THAT(a.warnings, testing::Contains(testing::HasSubstr("http://late.test:2380 is a member")));
  mock.host("late.test", "127.0.0.4");
  const auto late = from_etcd_flags(flags_of("late", "http://late.test:2380"), mock.dns).value();
  EXPECT_EQ(a.members.size(), 4U);
  EXPECT_EQ(cluster_id(a.cluster, a.members), cluster_id(late.cluster, late.members));
  EXPECT_THAT(a.peer_urls, testing::ElementsAre("http://a.test:2380"));
  EXPECT_EQ(a.members.at(a.id).peer_urls, a.peer_urls);
  for (const auto& [id, info] : a.members) EXPECT_EQ(info.name, late.members.at(id).name);
}

TEST_F(DiscoverySrv, WithoutACaCertificatesMustNameTheDomain) {
  three("_etcd-server-ssl");
  auto flags = flags_of("a", "https://a.test:2380");
  flags.peer_tls = {.cert_file = "cert.pem", .key_file = "key.pem"};
  EXPECT_THAT(from_etcd_flags(flags, mock.dns).value().peer_tls->allowed_hosts,
              testing::ElementsAre("example.test"));
  flags.peer_tls.trusted_ca_file = "ca.pem";
  EXPECT_THAT(from_etcd_flags(flags, mock.dns).value().peer_tls->allowed_hosts, testing::IsEmpty());
}

TEST_F(DiscoverySrv, OnlyAtTheFirstStartAndWithoutAList) {
  auto flags = flags_of("a", "http://127.0.0.1:2380");
  flags.initial_cluster = "a=http://127.0.0.1:2380";
  EXPECT_THAT(from_etcd_flags(flags, mock.dns).error(),
              testing::HasSubstr("does not go together with --initial-cluster"));
  flags.started_before = true;
  EXPECT_THAT(from_etcd_flags(flags, mock.dns).value().notes,
              testing::Contains(testing::StartsWith("--discovery-srv changes nothing")));
}

}  // namespace
}  // namespace quorate::server
