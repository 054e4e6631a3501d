#include "zookeeper/api/subjects.h"

#include <gmock/gmock.h>

namespace quorate::api::zookeeper {
namespace {

TEST(ZookeeperSubjects, MostHaveOneSpelling) {
  EXPECT_THAT(spellings_of(""), ::testing::IsEmpty());
  for (const char* subject : {"CN=app,O=Acme\\, Inc.,C=US", "UID=7,DC=example", "CN=\\ J\xc3\xbcrgen\\+1"})
    EXPECT_THAT(spellings_of(subject), ::testing::ElementsAre(subject));
}

TEST(ZookeeperSubjects, ListsOfEarlierReleasesStillNameTheirOwners) {
  for (const auto& [java, openssl] : std::vector<std::pair<std::string, std::string>>{
           {"1.2.840.113549.1.9.1=#1603614062,CN=app", "emailAddress=a@b,CN=app"},
           {"CN=a\\=b\\#c,STREET=Main", "CN=a=b#c,street=Main"},
           {"CN=a+OU=b,O=c", "OU=b+CN=a,O=c"}})
    EXPECT_THAT(spellings_of(java), ::testing::ElementsAre(java, openssl));
}

}  // namespace
}  // namespace quorate::api::zookeeper
