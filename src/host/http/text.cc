#include "http/text.h"

namespace quorate::http {

void answer_text(Exchange& exchange, int status, std::string_view content_type, std::string text) {
  const std::string size = std::to_string(text.size());
  const Field fields[] = {
      {"content-type", content_type}, {"content-length", size}, {"x-content-type-options", "nosniff", true}};
  if (exchange.method() == "HEAD" && exchange.version() == Version::http2)
    return exchange.respond(status, fields, true);
  exchange.respond(status, fields);
  exchange.write(Piece(Bytes::adopt(std::move(text))));
  exchange.finish();
}

std::optional<std::string_view> query_value(std::string_view query, std::string_view name) {
  while (!query.empty()) {
    const auto end = query.find('&');
    const auto pair = query.substr(0, end);
    if (pair.substr(0, pair.find('=')) == name)
      return pair.size() > name.size() ? pair.substr(name.size() + 1) : std::string_view();
    query = end == std::string_view::npos ? std::string_view() : query.substr(end + 1);
  }
  return std::nullopt;
}

boost::intrusive_ptr<LaterAnswer> LaterAnswer::to(Exchange& exchange) {
  boost::intrusive_ptr<LaterAnswer> later(new LaterAnswer(exchange));
  exchange.accept(later);
  return later;
}

void LaterAnswer::answer(int status, std::string_view content_type, std::string text) {
  if (wanted()) answer_text(*std::exchange(exchange_, nullptr), status, content_type, std::move(text));
}

}  // namespace quorate::http
