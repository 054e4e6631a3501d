// The numbers of INCRBYFLOAT. Redis adds in `long double`, which differs between processors, so replicas
// would diverge. These are exact instead: 17 places behind the point, as Redis prints them, and 20 in front.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace quorate::models::redis {

class Decimal {
 public:
  __extension__ using Units = __int128;  // of the last place

  // "-1.5", ".5", "2e-3". Further places are rounded. Nothing: it is no number.
  [[nodiscard]] static std::optional<Decimal> of(std::string_view word);
  // Nothing: one of the three is too large.
  [[nodiscard]] std::optional<std::string> plus(const Decimal& other) const;
  [[nodiscard]] std::optional<Units> units() const {
    return too_large_ ? std::nullopt : std::optional(units_);
  }
  [[nodiscard]] static std::string text_of(Units units);

 private:
  Units units_ = 0;
  bool too_large_ = false;
};

}  // namespace quorate::models::redis
