// Counts the bytes in the store of a state machine, and takes back a command that grows it beyond its limit.
// Count and limit are rows of the state, so all replicas refuse the same commands, and a backup has both.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "quorate/pool.h"

namespace quorate {
BOOST_DESCRIBE_STRUCT(Usage, (), (bytes, quota))
}

namespace quorate::embedding {

class Quota {
 public:
  explicit Quota(StateMachine& machine);

  void open(const storage::Engine& state);  // behind the machine
  [[nodiscard]] Result<std::string> execute(std::string_view command);
  void set_log_index(Index index) { machine_->store_.log_index_ = index.value; }
  void set(std::uint64_t quota) { usage_.quota = quota; }
  void settle(storage::Transaction& txn);
  [[nodiscard]] const Usage& usage() const { return usage_; }

 private:
  StateMachine* machine_;
  Usage usage_;
  bool takes_back_ = false;                                   // the command under way may have to be undone
  std::map<std::string, std::optional<std::string>> before_;  // what that command has changed
};

}  // namespace quorate::embedding
