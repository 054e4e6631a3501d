// A handler that also implements this has its listener tell a client why there is no room for it.
#pragma once

#include <string_view>

namespace quorate::http {

class ExplainsRefusal {
 public:
  ExplainsRefusal() = default;
  ExplainsRefusal(const ExplainsRefusal&) = delete;
  ExplainsRefusal& operator=(const ExplainsRefusal&) = delete;
  virtual ~ExplainsRefusal() = default;

  // A few bytes, which are sent before the connection is closed. A port with TLS sends nothing.
  [[nodiscard]] virtual std::string_view too_many_clients() const = 0;
};

}  // namespace quorate::http
