#include "consul/api/checks/url.h"

#include <gmock/gmock.h>

namespace quorate::api::checks {
namespace {

TEST(Url, HasItsParts) {
  const Url url = parse_url("HTTPS://me:p%40ss@[::1]:8443/a b?x=\r\n#frag").value();
  EXPECT_TRUE(url.tls);
  EXPECT_EQ(url.place.host, "::1");
  EXPECT_EQ(url.place.port, 8443);
  EXPECT_EQ(url.login, "me:p@ss");
  EXPECT_EQ(url.text(), "https://[::1]:8443/a%20b?x=%0D%0A");
  EXPECT_EQ(parse_url("http://web?x")->target, "/?x");
  EXPECT_EQ(parse_url("https://web")->place.port, 443);
  EXPECT_EQ(parse_url("http://:81")->place.host, "127.0.0.1");
}

TEST(Url, SaysWhatIsWrong) {
  for (const auto& [text, why] : {std::pair{"web:80/health", "http://"},
                                  {"file:///etc", "http://"},
                                  {"http:///x", "no host"},
                                  {"http://a b/", "no name"},
                                  {"http://web:65536", "port"},
                                  {"http://[::1/", "not closed"},
                                  {"http://::1:80/", "brackets"}})
    EXPECT_THAT(parse_url(text).error(), testing::HasSubstr(why)) << text;
  EXPECT_EQ(parse_place("web").error(), "it has no port");
}

TEST(Url, FollowsTheReferencesOfRfc3986) {  // §5.4
  const Url base = parse_url("http://a/b/c/d;p?q").value();
  for (const auto& [reference, whole] : {std::pair{"g", "http://a/b/c/g"},
                                         {"/g", "http://a/g"},
                                         {"//g", "http://g/"},
                                         {"?y", "http://a/b/c/d;p?y"},
                                         {"#s", "http://a/b/c/d;p?q"},
                                         {".", "http://a/b/c/"},
                                         {"../..", "http://a/"},
                                         {"../../../g", "http://a/g"},
                                         {"g?y/../x", "http://a/b/c/g?y/../x"},
                                         {"https://x/y", "https://x/y"}})
    EXPECT_EQ(follow(base, reference)->text(), whole);
  EXPECT_FALSE(follow(base, "mailto:x"));
}

}  // namespace
}  // namespace quorate::api::checks
