// The inspection of a model that keeps a SetHash of all its other rows in one of them.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "models/set_hash.h"
#include "storage/inspection.h"

namespace quorate::models {

class SummedRows final : public storage::Inspection {
 public:
  using Element = std::string (*)(storage::Table table, std::string_view key, std::string_view value);
  using SumIn = SetHash (*)(std::string_view row);
  SummedRows(storage::Table meta, SumIn sum_in, Element element)
      : meta_(meta), sum_in_(sum_in), element_(element) {}

  void row(storage::Table table, std::string_view key, std::string_view value) override {
    if (table == meta_) {
      kept_ = sum_in_(value);
    } else if (table != storage::Table::system) {
      found_.add(element_(table, key, value));
    }
  }
  [[nodiscard]] std::optional<std::string> verdict() override {
    if (found_ != kept_) return "its rows are not as they were written";
    return std::nullopt;
  }

 private:
  storage::Table meta_;
  SumIn sum_in_;
  Element element_;
  SetHash kept_;
  SetHash found_;
};

}  // namespace quorate::models
