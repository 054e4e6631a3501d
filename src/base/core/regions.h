// Round trips between regions of the world, for the simulator, the lab and `quorate dev`. They are the mean
// pings between AWS regions on 5 June 2020, as Vitor Enes measured them for the project fantoch.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "core/one_line.h"
#include "core/time.h"

namespace quorate {

struct Region {
  static constexpr std::array<std::string_view, 7> names{"virginia",  "ohio",  "oregon",   "ireland",
                                                         "frankfurt", "tokyo", "sao-paulo"};
  std::size_t number = 0;  // in `names`

  [[nodiscard]] std::string_view name() const { return names.at(number); }
  friend bool operator==(const Region&, const Region&) = default;
};

// Within one region it is taken for 0.4 ms.
[[nodiscard]] inline Duration round_trip(Region a, Region b) {
  // In tenths of a millisecond, to the regions in front of each.
  static constexpr std::array<std::array<std::int64_t, 6>, 7> tenths{{{},
                                                                      {105},
                                                                      {725, 486},
                                                                      {705, 848, 1273},
                                                                      {856, 961, 1575, 238},
                                                                      {1524, 1555, 1009, 2044, 2439},
                                                                      {1130, 1247, 1803, 1836, 2031, 2679}}};
  if (a == b) return 400us;
  return tenths.at(std::max(a.number, b.number)).at(std::min(a.number, b.number)) * 100us;
}

// "virginia,ohio,ohio". Case, blanks and the spelling of São Paulo do not matter.
[[nodiscard]] inline std::expected<std::vector<Region>, std::string> parse_regions(std::string_view list) {
  const auto letters = [](std::string_view text) {
    std::string only;
    for (const char c : text) {
      if (c != ' ' && c != '-' && c != '_' && c != '\t' && c != '\r')
        only += c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
    }
    return only == "sãopaulo" ? "saopaulo" : only;
  };
  std::vector<Region> regions;
  for (std::size_t at = 0; at <= list.size();) {
    const std::string_view name = list.substr(at, list.find(',', at) - at);
    at += name.size() + 1;
    const auto* const found = std::ranges::find(Region::names, letters(name), letters);
    if (found == Region::names.end()) {
      std::string known;
      for (const auto each : Region::names) known.append(known.empty() ? "" : ", ").append(each);
      return std::unexpected("no region is called \"" + one_line(std::string(name)) +
                             "\"; there are: " + known);
    }
    regions.push_back({static_cast<std::size_t>(found - Region::names.begin())});
  }
  return regions;
}

}  // namespace quorate
