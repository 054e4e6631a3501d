#include "consul/api/files/service_files.h"

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <gmock/gmock.h>

#include "consul/api/files/hcl.h"

namespace quorate::api::files {
namespace {

using boost::json::parse;
using testing::ElementsAre;
using testing::Field;
using testing::HasSubstr;

constexpr std::string_view kInHcl = R"(# a comment
service {
  name = "web"  // another
  id   = "web-1"
  port = 8080
  tags = ["v1", "a.b",]
  meta = { Team_Name = "x" }
  meta { "zone" = "y" }
  token = "secret"
  enable_tag_override = true
  tagged_addresses { wan_ipv4 { address = "10.0.0.1", port = 80 } }
  weights { passing = 3 }
  /* two
     checks */
  check {
    id = "up"
    http = "http://localhost:8080/"
    header { X_Key = ["1"] }
    tls_skip_verify = true
    interval = "10s"
  }
  check { ttl = "1m" }
}
)";
constexpr std::string_view kBody = R"({"Name": "web", "ID": "web-1", "Port": 8080, "Tags": ["v1", "a.b"],
  "Meta": {"Team_Name": "x", "zone": "y"}, "EnableTagOverride": true,
  "TaggedAddresses": {"wan_ipv4": {"Address": "10.0.0.1", "Port": 80}}, "Weights": {"Passing": 3},
  "Checks": [{"CheckID": "up", "HTTP": "http://localhost:8080/", "Header": {"X_Key": ["1"]}, "TLSSkipVerify": true,
              "Interval": "10s"}, {"TTL": "1m"}]})";

boost::json::value body_of(std::string_view text, Syntax syntax) {
  const auto read = parse_service_file(text, syntax, "f");
  if (!read) return boost::json::string(read.error());
  EXPECT_EQ(read->registrations.size(), 1);
  return parse(read->registrations.at(0).body);
}

TEST(ServiceFiles, EverySpellingGivesTheSameBody) {
  EXPECT_EQ(body_of(kInHcl, Syntax::hcl), parse(kBody));
  EXPECT_EQ(parse_service_file(kInHcl, Syntax::hcl, "f")->registrations[0].token, "secret");
  std::string windows = "\xef\xbb\xbf";
  for (const char c : kInHcl) windows += c == '\n' ? "\r\n" : std::string(1, c);
  EXPECT_EQ(body_of(windows, Syntax::hcl), parse(kBody));
  EXPECT_EQ(body_of(R"({"Services": [)" + std::string(kBody) + "]}", Syntax::json), parse(kBody));
  EXPECT_EQ(
      body_of(
          R"({"service": {"name": "a", "check": {"ttl": "1s"}, "checks": [{"ttl": "2s"}], "tags": null}})",
          Syntax::json),
      parse(R"({"Name": "a", "Checks": [{"TTL": "2s"}, {"TTL": "1s"}]})"));
  EXPECT_EQ(body_of(R"(checks = [{ id = "disk", service_id = "a", ttl = "1s" }])", Syntax::hcl),
            parse(R"({"ID": "disk", "Name": "disk", "ServiceID": "a", "TTL": "1s"})"));
}

TEST(ServiceFiles, AMistakeIsNamed) {
  for (const auto& [text, why] : std::initializer_list<std::pair<const char*, const char*>>{
           {"service {\n name = web\n}", "f:2: a value is expected; text and durations need double quotes"},
           {"\nservice {\n name = \"web\"\n", "f:2: this '{' is not closed"},
           {"service { name = \"web\n}", "f:1: this string is not closed"},
           {"a = 1 }", "f:1: this '}' closes nothing"},
           {"a = [1 2]", "f:1: ',' or ']' is expected"},
           {"a: 1", "f:1: '=' or '{' is expected"},
           {"a = <<X\nb\n", "f:1: the text behind this '<<' has no end"},
           {R"(a = "c:\dir")", R"(f:1: this escape is not known; write a backslash as \\)"},
           {R"(service { name = "a", prot = 1 })", "f: service has the unknown field prot"},
           {R"(service { name = "a", port = "1" })",
            "f: service.port must be one whole number, without quotes"},
           {R"(service { name = "a", Name = "b" })", "f: service has Name twice"},
           {R"(service { name = "\xff" })", "f: service has text that is not UTF-8"},
           {R"(services = [{ name = "a" }, { port = 1 }])", "f: services[1] has no name"},
           {"\xff\xfes", "f: the file is in UTF-16; save it as UTF-8"}})
    EXPECT_EQ(body_of(text, Syntax::hcl), why);
  EXPECT_THAT(parse_service_file("{\n\"service\": {\n\"name\" 1}}", Syntax::json, "f").error(),
              HasSubstr("f:3: "));
  EXPECT_THAT(parse_hcl("a = " + std::string(100'000, '[')).error(), HasSubstr("deeper than 32"));
}

TEST(Hcl, HasTheValuesAndBlocksOfItsFirstVersion) {
  const auto read = parse_hcl(R"(
    n = [0, -12, 0x1F, 017, 1.5, 1e3, false]
    s = "\t\"\u00e9\U0001F600\101 ${f("x")}"
    doc = <<-END
      one
        two
      END
    key_prefix "a/" { policy = "read" }
    key_prefix "" { policy = "deny" })");
  ASSERT_TRUE(read) << read.error();
  EXPECT_EQ(
      *read,
      parse(R"j({"n": [0, -12, 31, 15, 1.5, 1e3, false], "s": "\t\"é😀A ${f(\"x\")}", "doc": "one\n  two\n",
                            "key_prefix": [{"a/": {"policy": "read"}}, {"": {"policy": "deny"}}]})j"));
}

TEST(ServiceFiles, ADirectoryIsReadInTheOrderOfItsNames) {
  std::string directory = testing::TempDir() + "service-files-XXXXXX";
  ASSERT_NE(mkdtemp(directory.data()), nullptr);
  const auto write = [&](const char* name, const char* text) {
    std::ofstream(directory + "/" + name) << text;
  };
  write("1.hcl", R"(datacenter = "x"  check { name = "c", ttl = "1s" }  service { name = "a", port = 1 })");
  write("2.json", R"({"services": [{"name": "b"}, {"name": "a", "port": 2}]})");
  write("3.json", "");
  write("notes", R"({"service": {"name": "n"}})");
  const auto read = read_service_files({directory});
  ASSERT_TRUE(read) << read.error();
  EXPECT_THAT(read->registrations, ElementsAre(Field(&Registration::body, R"({"Name":"a","Port":2})"),
                                               Field(&Registration::id, "b"), Field(&Registration::id, "c")));
  EXPECT_THAT(read->warnings, ElementsAre(HasSubstr("notes is passed over"), HasSubstr("not: datacenter"),
                                          HasSubstr("a replaces")));
  EXPECT_EQ(read_service_files({directory + "/notes"})->registrations.at(0).id, "n");
  EXPECT_EQ(read_service_files({directory + "/none"}).error(),
            directory + "/none: No such file or directory");
  std::filesystem::remove_all(directory);
}

}  // namespace
}  // namespace quorate::api::files
