// What a pool lacks of what the StatefulSet and the chart ask for. No I/O.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "api/proto/pool.pb.h"
#include "pod/spec.h"

namespace quorate::cli::pod {

class Plan {
 public:
  struct Change {
    quoratepb::PoolChangeRequest request;
    std::string words;  // for the log
  };
  using Changes = std::vector<Change>;

  Plan(const Spec& spec, const quoratepb::PoolSurveyResponse& pool) : spec_(spec), pool_(pool) {}

  // A pod that lost its volume has two nodes for a while. This is the living one. Null if there is none.
  [[nodiscard]] const quoratepb::PoolNode* self() const;
  [[nodiscard]] bool leads() const;  // the directory
  [[nodiscard]] bool has_replica() const;
  [[nodiscard]] const quoratepb::PoolKeyspace* keyspace(const std::string& name) const;
  [[nodiscard]] std::uint32_t serving(std::uint32_t pods) const;  // of the pods below this ordinal

  [[nodiscard]] Changes removals(std::uint32_t pods) const;
  [[nodiscard]] Changes creations(std::uint32_t pods) const;
  // `complete`: no more pods are to be expected soon.
  [[nodiscard]] Changes amendments(std::uint32_t pods, bool complete) const;

  // Why the loss of another pod would now cost more than it should. Empty if it would not.
  [[nodiscard]] std::string lack(std::uint32_t pods) const;

 private:
  [[nodiscard]] bool is_surplus(const quoratepb::PoolNode& node, std::uint32_t pods) const;
  [[nodiscard]] std::string lack_in(const quoratepb::PoolKeyspace& keyspace) const;

  const Spec& spec_;
  const quoratepb::PoolSurveyResponse& pool_;
};

}  // namespace quorate::cli::pod
