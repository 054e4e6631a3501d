// How the stage for a protocol that stands by itself is made: "FAMILY NAME [OPTION=VALUE]".
#pragma once

#include <map>
#include <memory>
#include <string>
#include <variant>

#include "core/standalone.h"
#include "sim/theatre/theatre.h"

namespace quorate::sim {

// Throws Usage.
[[nodiscard]] const Standalone& standalone_called(const std::string& name);
[[nodiscard]] std::map<std::string, std::string> options_for(const Standalone& protocol, const Words& words);

template <class Stage, class Factory>
std::unique_ptr<Theatre> make_standalone_theatre(const Words& words) {
  const Standalone& protocol = standalone_called(word(words, 1));
  const auto* make = std::get_if<Factory>(&protocol.make);
  if (make == nullptr)
    throw Usage{words[1] + " is of another family than " + words[0] + "; quorate version lists them"};
  return std::make_unique<Stage>(*make, options_for(protocol, words));
}

}  // namespace quorate::sim
