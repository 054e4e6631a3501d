#include "cli/dev/dev_plan.h"

#include <filesystem>
#include <fstream>
#include <iterator>

#include <arpa/inet.h>
#include <fcntl.h>
#include <gmock/gmock.h>
#include <netinet/in.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <unistd.h>

namespace quorate::cli {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

class Plans : public ::testing::Test {
 protected:
  Plans() {
    std::string pattern = (std::filesystem::temp_directory_path() / "quorate-plan-XXXXXX").string();
    directory = ::mkdtemp(pattern.data());
  }
  ~Plans() override { std::filesystem::remove_all(directory); }

  std::expected<DevPlan, std::string> plan(DevOptions options) {
    options.directory = directory;
    return make_plan(options);
  }
  std::string cluster_file() {
    std::ifstream in(directory + "/cluster.json");
    return {std::istreambuf_iterator<char>(in), {}};
  }
  std::string directory;
};

TEST_F(Plans, AreFoundAgain) {
  const auto first = plan({.nodes = 2, .protocol = "paxos", .directory = {}, .port = 2'579});
  ASSERT_TRUE(first) << first.error();
  ASSERT_TRUE(write_cluster_file(*first));
  EXPECT_THAT(cluster_file(), HasSubstr(R"({"nodes":[{"id":1,"pid":0,"client":"127.0.0.1:)"));
  EXPECT_THAT(cluster_file(), HasSubstr("\"data\":\"" + directory + "/n2\"}],\"protocol\":\"paxos\"}"));
  const auto again = plan({});
  ASSERT_TRUE(again) << again.error();
  EXPECT_EQ(again->protocol, "paxos");
  EXPECT_FALSE(again->tls);
  EXPECT_EQ(again->nodes.at(1).client, first->nodes.at(1).client);
  EXPECT_EQ(again->nodes.at(1).peer, first->nodes.at(1).peer);
  EXPECT_EQ(again->endpoints(), first->endpoints());
}

TEST_F(Plans, TellOfPortsThatAreTaken) {
  const int taken = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  ASSERT_EQ(::bind(taken, reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
  socklen_t size = sizeof address;
  ASSERT_EQ(::getsockname(taken, reinterpret_cast<sockaddr*>(&address), &size), 0);
  const std::uint16_t port = ntohs(address.sin_port);
  const auto moved = plan({.nodes = 1, .protocol = {}, .directory = {}, .port = port});
  ::close(taken);
  ASSERT_TRUE(moved) << moved.error();
  ASSERT_FALSE(moved->moved.empty());  // the peer port beside the new one may be taken, too
  EXPECT_EQ(moved->moved.front(), "port " + std::to_string(port) + " is taken, so n1 listens on " +
                                      std::to_string(moved->nodes[0].client));
}

TEST_F(Plans, AreRememberedAndKnownToRun) {
  ::setenv("XDG_STATE_HOME", (directory + "/state").c_str(), 1);
  EXPECT_EQ(remembered_cluster(), "");
  remember_cluster(directory);
  EXPECT_EQ(remembered_cluster(), directory);
  ::unsetenv("XDG_STATE_HOME");
  EXPECT_FALSE(is_running(directory));
  const int lock = ::open(lock_file(directory).c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0644);
  EXPECT_FALSE(is_running(directory));
  ASSERT_EQ(::flock(lock, LOCK_EX | LOCK_NB), 0);
  EXPECT_TRUE(is_running(directory));
  ::close(lock);
  EXPECT_FALSE(is_running(directory));
}

TEST_F(Plans, NameTheirDataFromAnywhere) {  // who starts a node again may stand in another folder
  const auto made =
      make_plan({.nodes = 1, .directory = std::filesystem::proximate(directory).string(), .tls = true});
  ASSERT_TRUE(made) << made.error();
  EXPECT_EQ(made->nodes.at(0).data, directory + "/n1");
  EXPECT_THAT(node_configuration(*made, made->nodes.at(0)), HasSubstr("\"" + directory + "/tls/cert.pem\""));
}

TEST_F(Plans, DoNotChangeWhatIsThere) {
  const auto first = plan({.nodes = 3, .protocol = {}, .directory = {}, .port = 2'579});
  ASSERT_TRUE(first) << first.error();
  ASSERT_TRUE(write_cluster_file(*first));
  EXPECT_THAT(plan({.nodes = 5}).error(), HasSubstr("holds a cluster of 3 nodes"));
  EXPECT_THAT(plan({.nodes = 0, .protocol = "paxos"}).error(), HasSubstr("of protocol raft"));
  EXPECT_THAT(plan({.nodes = 0, .protocol = {}, .directory = {}, .port = 0, .tls = true}).error(),
              HasSubstr("without TLS"));
  std::ofstream(directory + "/cluster.json") << "{";
  EXPECT_THAT(plan({}).error(), HasSubstr("cluster.json is damaged"));
}

TEST_F(Plans, WithTlsTellWhomToTrust) {
  const auto first = plan({.nodes = 1, .protocol = {}, .directory = {}, .port = 2'579, .tls = true});
  ASSERT_TRUE(first) << first.error();
  ASSERT_TRUE(write_cluster_file(*first));
  EXPECT_THAT(cluster_file(), HasSubstr("\"cacert\":\"" + directory + "/tls/cert.pem\""));
  EXPECT_THAT(first->endpoints(), HasSubstr("https://127.0.0.1:"));
  const auto again = plan({});
  ASSERT_TRUE(again && again->tls);
  const std::string configuration = node_configuration(*again, again->nodes.front());
  EXPECT_THAT(configuration, HasSubstr("[node.tls]\ncertificate = "));
  EXPECT_THAT(configuration, HasSubstr("[keyspace.tls]\ncertificate = "));
  EXPECT_THAT(node_configuration({}, {}), Not(HasSubstr("tls")));
}

}  // namespace
}  // namespace quorate::cli
