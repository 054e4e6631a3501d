// Whether rows are a replica's whole state: the model's by its own account, and what the replica keeps beside
// them.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "storage/inspection.h"

namespace quorate::replica {

class StateInspection final : public storage::Inspection {
 public:
  // `model`: null where its rows are believed.
  explicit StateInspection(std::unique_ptr<storage::Inspection> model) : model_(std::move(model)) {}

  void row(storage::Table table, std::string_view key, std::string_view value) override;
  [[nodiscard]] std::optional<std::string> verdict() override;

 private:
  std::unique_ptr<storage::Inspection> model_;
  std::uint64_t told_ = 0;  // how many rows are the replica's own
  std::uint64_t found_ = 0;
};

}  // namespace quorate::replica
