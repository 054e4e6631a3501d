#include "redis/model/reply.h"

#include <array>
#include <charconv>

namespace quorate::models::redis {

void Reply::head(char type, std::int64_t number) {
  std::array<char, 24> line{type};
  char* end = std::to_chars(line.data() + 1, line.data() + line.size() - 2, number).ptr;
  *end++ = '\r';
  *end++ = '\n';
  text.append(line.data(), static_cast<std::size_t>(end - line.data()));
}

void Reply::status(std::string_view line) { text.append("+").append(line).append("\r\n"); }

void Reply::error(std::string_view line) {
  text += '-';
  for (const char c : line) text += c == '\r' || c == '\n' ? ' ' : c;
  text += "\r\n";
}

void Reply::wrong_arity(std::string_view command) {
  error("ERR wrong number of arguments for '" + std::string(command) + "' command");
}

void Reply::bulk(std::string_view bytes) {
  head('$', std::ssize(bytes));
  text.append(bytes).append("\r\n");
}

void Reply::verbatim(std::string_view lines) {
  if (!resp3) return bulk(lines);
  head('=', std::ssize(lines) + 4);
  text.append("txt:").append(lines).append("\r\n");
}

void Reply::number(std::string_view digits) {
  if (!resp3) return bulk(digits);
  text.append(",").append(digits).append("\r\n");
}

void Reply::array_at(std::size_t offset, std::size_t size) {
  Reply front;
  front.array(size);
  text.insert(offset, front.text);
}

}  // namespace quorate::models::redis
