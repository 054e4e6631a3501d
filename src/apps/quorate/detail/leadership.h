// Calls NodeOptions::on_leader_start and on_leader_stop. It lives on the node's thread.
#pragma once

#include <functional>

#include "quorate/node.h"
#include "runtime/node.h"

namespace quorate::embedding {

class Leadership {
 public:
  Leadership(runtime::Keyspace& keyspace, const NodeOptions& options);
  Leadership(const Leadership&) = delete;
  Leadership& operator=(const Leadership&) = delete;
  ~Leadership() = default;

  void end();  // the node has stopped

 private:
  void leader_changed();
  void confirm(std::uint64_t change);
  void report_stop();

  runtime::Keyspace& keyspace_;
  std::function<void(std::uint64_t)> on_start_;
  std::function<void()> on_stop_;
  std::uint64_t changes_ =
      0;  // of the leader; a confirmation counts only if none came after it was asked for
  bool started_ = false;
};

}  // namespace quorate::embedding
