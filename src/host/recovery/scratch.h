// Opening a state changes its files, and so does replaying a log into it. So all work is done on copies in a
// scratch directory. The large files of RocksDB never change, and are linked instead of copied.
#pragma once

#include <filesystem>
#include <memory>
#include <string>

#include "storage/growing_home.h"

namespace quorate::recovery {

struct OpenState {
  std::unique_ptr<storage::GrowingHome> home;
  std::unique_ptr<storage::Engine> engine;
};

class Scratch {
 public:
  explicit Scratch(const std::filesystem::path& prefix);  // makes a new directory whose name begins so
  Scratch(const Scratch&) = delete;
  Scratch& operator=(const Scratch&) = delete;
  ~Scratch();

  // Each returns the path of a new state.
  [[nodiscard]] std::string empty_state();
  [[nodiscard]] std::string copy_of(const std::string& state);

  // Reading a damaged part of such a state throws.
  [[nodiscard]] std::unique_ptr<storage::GrowingHome> home(const std::string& state) const;
  [[nodiscard]] OpenState open(const std::string& state) const;

 private:
  std::filesystem::path path_;
  storage::RocksConfig config_;
  std::size_t states_ = 0;
};

}  // namespace quorate::recovery
