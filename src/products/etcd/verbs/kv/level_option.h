// --read LEVEL of a verb that reads.
#pragma once

#include <memory>
#include <string>

#include "command/command.h"
#include "replica/far/level.h"

namespace quorate::cli {

class LevelOption {
 public:
  explicit LevelOption(Command& command) : command_(&command) {
    option_ = command.app()
                  .add_option("--read", level_, "linearizable, lease, stale=200ms, revision=17 or local")
                  ->type_name("LEVEL");
  }

  // A client whose calls name the level.
  [[nodiscard]] std::unique_ptr<client::Client> connect() const {
    if (option_->count() == 0) return command_->connect();
    if (const auto level = replica::parse_read_level(level_); !level)
      throw Failure{kBadFeature, "--read: " + level.error()};
    std::string named = level_;
    std::erase_if(named, [](char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; });
    client::Options options = command_->connect()->options();
    options.metadata.emplace_back("quorate-read", std::move(named));
    return std::make_unique<client::Client>(std::move(options));
  }

 private:
  Command* command_;
  std::string level_;
  const CLI::Option* option_ = nullptr;
};

}  // namespace quorate::cli
