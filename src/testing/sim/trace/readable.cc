#include "sim/trace/readable.h"

#include <algorithm>
#include <bit>
#include <optional>

#include <fmt/format.h>

#include "core/codec.h"
#include "replica/messages.h"
#include "sim/workloads/register_model.h"

namespace quorate::sim {
namespace {

constexpr std::size_t longest = 60;

bool prints(char c) { return c >= ' ' && c <= '~'; }

// UTF-8 without control characters: what a user wrote, in whatever language.
bool is_text(std::string_view bytes) {
  int missing = 0;  // bytes of the present character
  for (const char c : bytes) {
    const int ones = std::countl_one(static_cast<unsigned char>(c));
    if ((ones == 1) != (missing > 0) || ones > 4 || (ones == 0 && !prints(c))) return false;
    missing = ones > 1 ? ones - 1 : missing - ones;
  }
  return missing == 0;
}

// A signature's digits say nothing.
std::string without_digits(std::string word) {
  constexpr std::size_t a_signature = 24;
  const std::size_t from = word.find_last_not_of("0123456789.") + 1;
  if (word.size() - from >= a_signature) word.replace(from + 4, std::string::npos, "..");
  return word;
}

// The keys and values that can be seen in a command of whatever model.
std::string words_in(std::string_view bytes) {
  std::string out;
  for (std::size_t at = 0; at < bytes.size() && out.size() < longest;) {
    const auto from = std::find_if(bytes.begin() + static_cast<std::ptrdiff_t>(at), bytes.end(), prints);
    const auto to = std::find_if_not(from, bytes.end(), prints);
    if (to - from > 1) out += (out.empty() ? "" : " ") + without_digits({from, to});
    at = static_cast<std::size_t>(to - bytes.begin());
  }
  return out;
}

std::string of_register(const RegisterCommand& command) {
  const std::string to = command.key.str();
  switch (command.kind) {
    case check::OpKind::put: return fmt::format("put {}={}", to, command.argument.str());
    case check::OpKind::append: return fmt::format("append {}+={}", to, command.argument.str());
    case check::OpKind::cas:
      return fmt::format("swap {}: {}->{}", to, command.expected ? command.expected->str() : "none",
                         command.argument.str());
    case check::OpKind::erase: return "erase " + to;
    case check::OpKind::get: break;
  }
  return "get " + to;
}

std::optional<std::string> of_register(const Bytes& command) {
  const auto known = codec::decode<RegisterCommand>(command);
  if (!known || known->id == 0 || known->key.empty() || !std::ranges::all_of(known->key.view(), prints))
    return std::nullopt;
  return of_register(*known);
}

std::string of_batch(const replica::CommandBatch& batch) {
  std::string out;
  for (const auto& command : batch.commands)
    out += (out.empty() ? "" : ", ") + of_register(command.body).value_or(words_in(command.body.view()));
  return out;
}

}  // namespace

std::string readable(std::string_view bytes) {
  const auto printed = static_cast<std::size_t>(std::ranges::count_if(bytes, prints));
  if (bytes.size() <= longest && printed == bytes.size()) return without_digits(std::string(bytes));
  const Bytes copy = Bytes::copy(bytes);
  const auto batch = codec::decode<replica::CommandBatch>(copy);
  if (batch && !of_batch(*batch).empty()) return of_batch(*batch);
  if (const auto command = of_register(copy)) return *command;
  if (printed != bytes.size() && is_text(bytes)) return std::string(bytes);
  // A long mix of text and binary is an encoded structure, such as a block. Its words would be noise.
  if (printed == bytes.size() || (bytes.size() <= longest && printed > bytes.size() * 2 / 3))
    return words_in(bytes);
  std::string text;
  for (const char c : bytes.substr(0, 2)) text += fmt::format("{:02x}", static_cast<unsigned char>(c));
  return text + "..";
}

}  // namespace quorate::sim
