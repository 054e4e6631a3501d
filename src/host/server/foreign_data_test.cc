#include "server/foreign_data.h"

#include <filesystem>
#include <fstream>

#include <gmock/gmock.h>
#include <unistd.h>

namespace quorate::server {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;

class ForeignData : public ::testing::Test {
 protected:
  ForeignData() {
    config_.data = std::filesystem::temp_directory_path() / ("quorate-foreign-" + std::to_string(::getpid()));
    std::filesystem::create_directories(config_.data);
  }
  ~ForeignData() override { std::filesystem::remove_all(config_.data); }
  void put(const std::string& name) const {
    const auto path = std::filesystem::path(config_.data) / name;
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path) << "x";
  }
  Config config_;
};

TEST_F(ForeignData, OfEtcd) {
  std::filesystem::create_directories(config_.data + "/member/snap");
  std::filesystem::create_directories(config_.data + "/member/wal");
  EXPECT_THAT(foreign_data(config_), IsEmpty()) << "directories that somebody prepared";
  put("member/wal/0000000000000000-0000000000000000.wal");
  EXPECT_THAT(foreign_data(config_), HasSubstr("data of etcd"));
  std::filesystem::remove_all(config_.data + "/member/wal");
  put("member/snap/db");
  EXPECT_THAT(foreign_data(config_), HasSubstr(config_.data + "/member holds data of etcd"));
}

TEST_F(ForeignData, OfEtcdsLogAlone) {
  config_.log_directory = config_.data + "/walled";
  put("walled/0000000000000000-0000000000000000.wal");
  EXPECT_THAT(foreign_data(config_), HasSubstr("walled holds data of etcd"));
}

TEST_F(ForeignData, TheCommandNamesTheKeyspaceAndSuitsAShell) {
  put("member/snap/db");
  config_.source = "Ann's node.toml";
  config_.keyspaces.resize(2);
  config_.keyspaces[0].model = "zookeeper";
  config_.keyspaces[1].name = "keys";
  EXPECT_THAT(foreign_data(config_), HasSubstr(R"( --config 'Ann'\''s node.toml' --keyspace keys`)"));
}

TEST_F(ForeignData, OfZooKeeper) {
  put("version-2/log.1");
  EXPECT_THAT(foreign_data(config_), HasSubstr("quorate import zookeeper " + config_.data));
}

TEST_F(ForeignData, ThatCameAfterAStartStopsTheNext) {
  for (const std::string name : {"member/snap/db", "member/wal/0-0.wal", "version-2/snapshot.5"}) {
    EXPECT_EQ(note_foreign_data(config_, false), "");
    put(name);
    for (int start = 0; start < 2; ++start) {
      const auto noted = note_foreign_data(config_, false);
      ASSERT_FALSE(noted) << name;
      EXPECT_THAT(noted.error(), testing::AllOf(HasSubstr("came or changed"), HasSubstr("quorate import")));
    }
    std::filesystem::remove_all(config_.data + "/" + name.substr(0, name.find('/')));
  }
}

TEST_F(ForeignData, ThatWasImportedMayStayAsItIs) {
  EXPECT_EQ(note_foreign_data(config_, true), "");
  put("member/snap/db");
  for (const bool fresh : {true, false})
    EXPECT_THAT(note_foreign_data(config_, fresh).value(),
                HasSubstr("member holds data of etcd. This node serves"));
  const auto store = config_.data + "/member/snap/db";
  std::filesystem::last_write_time(store, std::filesystem::last_write_time(store) - std::chrono::hours(1));
  EXPECT_FALSE(note_foreign_data(config_, false)) << "another file of the same size";
}

TEST_F(ForeignData, IsNotNewForBecomingReadable) {
  put("member/snap/db");
  ASSERT_TRUE(note_foreign_data(config_, true));
  std::string line;
  for (std::ifstream note(config_.data + "/foreign-files");
       std::getline(note, line) && !line.starts_with("member ");) {
  }
  std::ofstream(config_.data + "/foreign-files") << line << '\n';  // all that a start without rights can note
  EXPECT_TRUE(note_foreign_data(config_, false));
}

TEST_F(ForeignData, BesideDataOfAnEarlierReleaseIsWarnedOf) {
  put("member/snap/db");
  EXPECT_THAT(note_foreign_data(config_, false).value(), HasSubstr("does not read that"));
}

TEST_F(ForeignData, WhatPeoplePutBesideIsNone) {
  for (const char* name : {"quorate.toml", "server.log", "fixtures/client/cert.pem", "lost+found/x"})
    put(name);
  EXPECT_THAT(foreign_data(config_), IsEmpty());
  config_.data += "/nowhere";
  EXPECT_THAT(foreign_data(config_), IsEmpty());
  config_.data = std::filesystem::path(config_.data).parent_path();
}

}  // namespace
}  // namespace quorate::server
