#include "sim/arena/options.h"

#include <algorithm>

#include <fmt/format.h>

namespace quorate::sim::arena {

std::expected<void, std::string> add_option(const Standalone& protocol, const std::string& word,
                                            std::map<std::string, std::string>& options) {
  const std::size_t equals = word.find('=');
  if (equals == std::string::npos) return std::unexpected("an option is NAME=VALUE, and not " + word);
  const std::string name = word.substr(0, equals);
  const std::string value = word.substr(equals + 1);
  const auto option = std::ranges::find(protocol.options, name, &Standalone::Option::name);
  if (option == protocol.options.end()) {
    std::string known;
    for (const auto& each : protocol.options) known += fmt::format("\n  {}: {}", each.name, each.meaning);
    return std::unexpected(fmt::format("{} has no option {}; there are:{}", protocol.name, name,
                                       known.empty() ? " none" : known));
  }
  // Such a factory makes nothing of a value that it does not take.
  const auto* make = std::get_if<dissemination::Factory>(&protocol.make);
  if (make != nullptr &&
      !(*make)({.self = NodeId(1), .members = {NodeId(1)}, .options = {{name, value}}}, {}))
    return std::unexpected(
        fmt::format("{} takes no {}\n  {}: {}", protocol.name, word, name, option->meaning));
  options[name] = value;
  return {};
}

}  // namespace quorate::sim::arena
