// --shard I/N: one of N processes takes its portion of the runs. Together they make each run once.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <CLI/App.hpp>
#include <fmt/format.h>

#include "sim/seeds.h"

namespace quorate::sim {

class Portion {
 public:
  // It must outlive the parsing of `app`.
  void add_to(CLI::App& app) {
    const auto read = [this](const std::string& text) {
      const std::size_t slash = text.find('/');
      const auto index = whole_number(text.substr(0, slash));
      const auto count = slash == std::string::npos ? std::nullopt : whole_number(text.substr(slash + 1));
      if (!index || !count || *index >= *count)
        throw CLI::ValidationError("--shard", "wants I/N with I from 0 to N-1, as in 0/4");
      index_ = *index;
      count_ = *count;
    };
    app.add_option_function<std::string>("--shard", read,
                                         "only part I, from 0, of N parts of the seeds or files; a single "
                                         "run is in part 0")
        ->type_name("I/N");
  }

  // Seeds in a row. The first portions have one more than the others, where they do not divide.
  [[nodiscard]] std::optional<Seeds> of(Seeds all) const {
    const std::uint64_t more = all.last - all.first;  // their number less one, which always fits
    const std::uint64_t each = more / count_;
    const std::uint64_t longer = more % count_ + 1;
    if (index_ >= longer && each == 0) return std::nullopt;
    const std::uint64_t first = all.first + index_ * each + std::min(index_, longer);
    return Seeds{first, first + each - (index_ < longer ? 0 : 1)};
  }

  [[nodiscard]] std::vector<std::string> of(const std::vector<std::string>& files) const {
    const auto own = files.empty() ? std::nullopt : of(Seeds{0, files.size() - 1});
    if (!own) return {};
    return {files.begin() + static_cast<std::ptrdiff_t>(own->first),
            files.begin() + static_cast<std::ptrdiff_t>(own->last + 1)};
  }

  [[nodiscard]] bool has_single_runs() const { return index_ == 0; }

  // Says that the portion is empty, and gives the exit status.
  [[nodiscard]] int empty() const {
    fmt::print("shard {}/{} has nothing to run\n", index_, count_);
    return 0;
  }

 private:
  std::uint64_t index_ = 0;
  std::uint64_t count_ = 1;
};

}  // namespace quorate::sim
