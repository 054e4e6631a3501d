#include "cli/serve/given.h"

#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <gmock/gmock.h>

namespace quorate::cli {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::UnorderedElementsAre;

class GivenWords : public ::testing::Test {
 protected:
  GivenWords() {
    app_.add_option("--name", text_);
    app_.add_option("--config,-c", text_);
    app_.add_option("--config-file", text_);
    app_.add_option("--quota-backend-bytes", number_);
    app_.add_option("--check-time,--old-check-time", text_)->type_name("TIME");
    app_.add_option("--metrics", text_)->expected(0, 1)->group("");  // which the help leaves out
    app_.add_flag("--auto-tls", flag_);
  }
  std::vector<std::string> typed(const std::vector<std::string>& words) {
    given_.type(words);
    return given_.words();
  }
  CLI::App app_;
  Given given_{app_};
  std::string text_;
  int number_ = 0;
  bool flag_ = false;
};

TEST_F(GivenWords, AreReadAsGoReadsThem) {
  EXPECT_THAT(typed({"-name", "a", "--quota-backend-bytes", "-1", "--auto-tls", "-c", "x.toml"}),
              UnorderedElementsAre("--name=a", "--quota-backend-bytes=-1", "--auto-tls", "--config=x.toml"));
}

TEST_F(GivenWords, TheLastOfAKindCounts) {
  EXPECT_THAT(typed({"--name=a", "--old-check-time=1s", "--auto-tls", "--check-time=2s", "--name", "b",
                     "--auto-tls=false"}),
              UnorderedElementsAre("--name=b", "--check-time=2s", "--auto-tls=false"));
  EXPECT_THAT(typed({"--auto-tls"}), UnorderedElementsAre("--auto-tls", "--name=b", "--check-time=2s"));
}

TEST_F(GivenWords, OptionsWithoutHelpHaveNamesToo) {
  EXPECT_THAT(typed({"--metrics=basic"}), ElementsAre("--metrics=basic"));
}

// `--name=$UNSET` in a unit: the next word is no value of it.
TEST_F(GivenWords, NothingIsTheDefault) {
  EXPECT_THAT(typed({"--name=", "--auto-tls", "--metrics", "--config", ""}),
              UnorderedElementsAre("--auto-tls", "--metrics"));
}

TEST_F(GivenWords, WhatIsUnknownIsLeftToTheParser) {
  EXPECT_THAT(typed({"--nonsense=1", "word", "--name"}), ElementsAre("--nonsense=1", "word", "--name"));
}

TEST_F(GivenWords, VariablesGiveWayToWhatIsTyped) {
  given_.type({"--name=typed"});
  const char* const variables[] = {"ETCD_NAME=n",
                                   "ETCD_QUOTA_BACKEND_BYTES= 8GB\r",
                                   "ETCD_QUOTA_BACKEND_BYTE=1",
                                   "ETCD_AUTO_TLS=",
                                   "ETCD_UNSUPPORTED_ARCH=arm64",
                                   "ETCD_CONFIG=x",
                                   "ETCDCTL_API=3",
                                   "PATH=/bin",
                                   nullptr};
  given_.read_environment(variables);
  EXPECT_THAT(given_.words(), UnorderedElementsAre("--name=typed", "--quota-backend-bytes=8GB"));
  EXPECT_THAT(given_.warnings, ElementsAre(HasSubstr("ETCD_QUOTA_BACKEND_BYTE is no setting"),
                                           HasSubstr("ETCD_CONFIG is no")));
  EXPECT_EQ(given_.as_written("--quota-backend-bytes: must be a number"),
            "ETCD_QUOTA_BACKEND_BYTES: must be a number");
  EXPECT_EQ(given_.as_written("--name: is bad"), "--name: is bad");
}

TEST_F(GivenWords, AFileCountsAlone) {
  given_.type({"--config-file=c.yml", "--name=typed", "--auto-tls"});
  given_.read_file("c.yml", {{"--name", "a", "c.yml:1: name"},
                             {"--check-time", "5000000000", "c.yml:2: check-time"},
                             {"--name", "b", "c.yml:3: name"}});
  EXPECT_THAT(given_.words(), UnorderedElementsAre("--name=b", "--check-time=5000000000ns"));
  EXPECT_THAT(given_.warnings, ElementsAre("c.yml counts alone, without --auto-tls, --name",
                                           "c.yml:3: name is there twice; the last one counts"));
  EXPECT_EQ(given_.as_written("--name: is bad"), "c.yml:3: name: is bad");
  EXPECT_EQ(given_.as_written("--key-file: is missing"), "c.yml: --key-file: is missing");
}

}  // namespace
}  // namespace quorate::cli
