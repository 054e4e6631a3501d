// Small helpers for handlers that answer with a whole text.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "http/exchange.h"

namespace quorate::http {

inline constexpr std::string_view plain_text_type = "text/plain; charset=utf-8";

// A HEAD request gets the same head as a GET.
void answer_text(Exchange& exchange, int status, std::string_view content_type, std::string text);

// The value of `name` in "a=1&b=2", or nullopt if it is absent. Values are not unescaped.
[[nodiscard]] std::optional<std::string_view> query_value(std::string_view query, std::string_view name);

// Keeps an exchange whose answer comes later. The answer is dropped if the client has left by then.
class LaterAnswer final : public Receiver {
 public:
  [[nodiscard]] static boost::intrusive_ptr<LaterAnswer> to(Exchange& exchange);

  [[nodiscard]] bool wanted() const { return exchange_ != nullptr; }
  void answer(int status, std::string_view content_type, std::string text);

 private:
  explicit LaterAnswer(Exchange& exchange) : exchange_(&exchange) {}
  void body(std::string_view /*chunk*/) override {}
  void body_end() override {}
  void closed() override { exchange_ = nullptr; }

  Exchange* exchange_;
};

}  // namespace quorate::http
