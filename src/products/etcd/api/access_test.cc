// Which requests of browsers reach the gateway and the pages.
#include "http/access.h"

#include "etcd/api/testing/api_server.h"

namespace quorate::api::etcd::testing {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

std::string http(ApiServer& server, const std::string& method, const std::string& path,
                 const std::string& fields) {
  RawClient raw(server.io, server.listener.port());
  raw.write(method + " " + path + " HTTP/1.1\r\nconnection: close\r\n" + fields + "\r\n");
  EXPECT_TRUE(raw.until_closed());
  return raw.received();
}

TEST(Access, NamesOfTheServer) {
  ApiServer server({.hosts = {"db.example", "::1"}});
  const auto asked_as = [&](const std::string& host) {
    return http(server, "GET", "/version", "host: " + host + "\r\n");
  };
  EXPECT_THAT(asked_as("db.example"), HasSubstr(" 200 "));
  EXPECT_THAT(asked_as("db.example:2379"), HasSubstr(" 200 "));
  EXPECT_THAT(asked_as("[::1]:2379"), HasSubstr(" 200 "));
  EXPECT_THAT(asked_as("evil.example"), HasSubstr(" 421 "));
  EXPECT_THAT(asked_as(""), HasSubstr(" 421 "));
  EXPECT_THAT(asked_as("["), HasSubstr(" 421 "));
  Http2Client client(server.io, server.listener.port());  // whose :authority is "test"
  EXPECT_EQ(client.finished(client.open("GET", "/version", {}, true)).status, "421");
  EXPECT_EQ(client.unary("/grpc.health.v1.Health/Check", "").grpc_status(), "0") << "gRPC is no browser's";
}

TEST(Access, AnyNameByDefault) {
  ApiServer server;
  EXPECT_THAT(http(server, "GET", "/version", "host: anything\r\n"), HasSubstr(" 200 "));
}

TEST(Access, OriginsAreAllowedByName) {
  ApiServer server({.origins = {"https://a.example", "https://b.example"}});
  const auto allowed = http(server, "GET", "/version", "host: t\r\norigin: https://b.example\r\n");
  EXPECT_THAT(allowed, HasSubstr("access-control-allow-origin: https://b.example\r\n"));
  EXPECT_THAT(allowed, HasSubstr("vary: origin\r\n"));
  const auto other = http(server, "GET", "/version", "host: t\r\norigin: https://c.example\r\n");
  EXPECT_THAT(other, HasSubstr(" 200 "));
  EXPECT_THAT(other, Not(HasSubstr("access-control")));
  const auto asking = http(server, "OPTIONS", "/v3/kv/range", "host: t\r\norigin: https://a.example\r\n");
  EXPECT_THAT(asking, HasSubstr(" 200 "));
  EXPECT_THAT(asking, HasSubstr("access-control-allow-methods: POST"));
}

TEST(Access, AnyOriginAndNone) {
  ApiServer any({.origins = {"*"}});
  EXPECT_THAT(http(any, "GET", "/version", "host: t\r\norigin: https://x.example\r\n"),
              HasSubstr("access-control-allow-origin: *\r\n"));
  ApiServer none;
  EXPECT_THAT(http(none, "GET", "/version", "host: t\r\norigin: https://x.example\r\n"),
              Not(HasSubstr("access-control")));
}

// HAProxy's check, unless told otherwise, is "OPTIONS / HTTP/1.0".
TEST(Access, OptionsAreAnsweredToAnybody) {
  ApiServer server({.origins = {"https://a.example"}});
  for (const char* path : {"/", "/health", "/v3/kv/range", "/nothing"}) {
    RawClient raw(server.io, server.listener.port());
    raw.write("OPTIONS " + std::string(path) + " HTTP/1.0\r\n\r\n");
    EXPECT_TRUE(raw.until_closed());
    EXPECT_THAT(raw.received(), HasSubstr("HTTP/1.1 200 ")) << path;
    EXPECT_THAT(raw.received(), Not(HasSubstr("access-control")));
  }
  EXPECT_THAT(http(server, "OPTIONS", "*", "host: t\r\n"), HasSubstr(" 200 "));
  EXPECT_THAT(http(server, "OPTIONS", "/", "host: t\r\norigin: https://b.example\r\n"),
              AllOf(HasSubstr(" 200 "), Not(HasSubstr("access-control"))));
}

constexpr char chrome[] =
    "user-agent: Mozilla/5.0 (X11) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0\r\n";

// Whether a put with these fields takes effect. If it does not, the answer must name the setting.
bool writes(ApiServer& server, const std::string& fields) {
  const auto before = server.node.model().revision();
  RawClient raw(server.io, server.listener.port());
  raw.write("POST /v3/kv/put HTTP/1.1\r\nconnection: close\r\ncontent-length: 14\r\n" + fields + "\r\n" +
            R"({"key":"eA=="})");
  EXPECT_TRUE(raw.until_closed());
  server.io.restart();
  server.io.poll();
  const bool written = server.node.model().revision() != before;
  EXPECT_THAT(raw.received(), HasSubstr(written ? " 200 " : " 403 ")) << fields;
  EXPECT_EQ(raw.received().contains("--cors"), !written) << fields;
  return written;
}

std::string from(const std::string& origin, const std::string& host, const std::string& more = "") {
  return "origin: " + origin + "\r\nhost: " + host + "\r\n" + chrome + more;
}

TEST(Access, ForeignPagesWriteNothing) {
  ApiServer server;
  for (const char* origin : {"https://page.example", "http://127.0.0.1:8000", "http://localhost:2379", "null",
                             "https://127.0.0.1:2379", "chrome-extension://abc"})
    EXPECT_FALSE(writes(server, from(origin, "127.0.0.1:2379"))) << origin;
  EXPECT_FALSE(writes(server, "host: 127.0.0.1:2379\r\nsec-fetch-site: cross-site\r\n"));
}

TEST(Access, ReboundPagesWriteNothing) {
  ApiServer server;
  for (const std::string name : {"page.example:2379", "localhost.page.example", "127.0.0.1.page.example"})
    EXPECT_FALSE(writes(server, from("http://" + name, name))) << name;
  // A page may add such fields to requests for its own origin.
  for (const char* more :
       {"x-forwarded-host: localhost\r\n", "x-forwarded-proto: https\r\n", "sec-fetch-site: same-origin\r\n"})
    EXPECT_FALSE(writes(server, from("http://page.example:2379", "page.example:2379", more))) << more;
  EXPECT_FALSE(writes(server, from("https://page.example:2379", "page.example:2379")))
      << "from https to http";
}

TEST(Access, PagesWriteNothingOverGrpc) {
  ApiServer server;
  Http2Client client(server.io, server.listener.port());
  pb::PutRequest put;
  put.set_key("k");
  const auto answer =
      client.unary("/etcdserverpb.KV/Put", put.SerializeAsString(), {{"origin", "http://test"}});
  EXPECT_EQ(answer.status, "403");
  EXPECT_EQ(server.node.model().revision(), 1);
}

TEST(Access, OtherClientsWriteUnderAnyName) {
  ApiServer server;
  EXPECT_TRUE(writes(server, "host: any.example\r\n"));
  EXPECT_TRUE(writes(server, "host: any.example\r\nx-forwarded-host: other.example\r\n"));
  EXPECT_TRUE(writes(server, "host: any.example\r\nsec-fetch-mode: cors\r\n")) << "Node's fetch";
  EXPECT_TRUE(writes(server, std::string("host: any.example\r\n") + chrome))
      << "a program with a browser's name";
}

TEST(Access, APageBehindTheSameReverseProxyWrites) {
  ApiServer server({.own_urls = {"http://Node.example:2379"}});
  EXPECT_TRUE(
      writes(server, from("https://ui.example", "127.0.0.1:2379", "sec-fetch-site: same-origin\r\n")));
  EXPECT_TRUE(writes(server, from("https://ui.example", "ui.example", "x-forwarded-proto: https\r\n")));
  EXPECT_TRUE(writes(server, from("http://10.0.0.1", "node:2379", "x-forwarded-host: 10.0.0.1\r\n")));
  for (const std::string name : {"localhost:8000", "ui.localhost", "[::1]:8000", "node.example"})
    EXPECT_TRUE(writes(server, from("http://" + name, name))) << name;
  EXPECT_FALSE(writes(server, from("https://page.example", "ui.example", "x-forwarded-proto: https\r\n")));
}

TEST(Access, SettingsLetPagesIn) {
  ApiServer listed({.origins = {"http://ui.example"}});
  EXPECT_TRUE(writes(listed, from("http://ui.example", "127.0.0.1")));
  EXPECT_FALSE(writes(listed, from("http://ui.example:81", "127.0.0.1")));
  ApiServer any({.origins = {"*"}});
  EXPECT_TRUE(writes(any, from("null", "127.0.0.1")));
  ApiServer named({.hosts = {"db.example", "ui.example"}});
  EXPECT_TRUE(writes(named, from("http://db.example", "db.example")));
  EXPECT_FALSE(writes(named, from("http://ui.example", "db.example")));
}

TEST(Access, ReboundPagesReadNoMetrics) {
  ApiServer server({.origins = {"http://ui.example"}});
  const auto get = [&](const std::string& path, const std::string& host, const std::string& more = chrome) {
    return http(server, "GET", path, "host: " + host + "\r\n" + more);
  };
  for (const char* path : {"/metrics", "/debug/vars"}) {
    EXPECT_THAT(get(path, "page.example:2379"), HasSubstr("list http://page.example:2379 in --cors"));
    EXPECT_THAT(get(path, "ui.example"), HasSubstr(" 200 "));
    EXPECT_THAT(get(path, "10.0.0.1:2379"), HasSubstr(" 200 "));
    EXPECT_THAT(get(path, "any.example", "user-agent: Prometheus/3.0\r\n"), HasSubstr(" 200 "));
    EXPECT_THAT(get(path, "any.example", chrome + std::string("sec-fetch-site: none\r\n")),
                HasSubstr(" 200 "))
        << "a person, through a proxy with TLS";
  }
  EXPECT_THAT(get("/metrics", "page.example:2379", "origin: null\r\n"), HasSubstr(" 403 "));
  EXPECT_THAT(get("/health", "page.example:2379"), HasSubstr(" 200 "));
}

TEST(Access, TheGatewayCanBeLeftOut) {
  ApiServer server({.gateway = false});
  EXPECT_THAT(http(server, "POST", "/v3/kv/range", "host: t\r\ncontent-length: 0\r\n"), HasSubstr(" 404 "));
  EXPECT_THAT(http(server, "GET", "/version", "host: t\r\n"), HasSubstr(" 200 "));
}

}  // namespace
}  // namespace quorate::api::etcd::testing
