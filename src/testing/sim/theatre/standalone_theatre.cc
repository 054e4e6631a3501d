#include "sim/theatre/standalone_theatre.h"

#include <algorithm>

#include "registry/standalone.h"
#include "sim/arena/options.h"

namespace quorate::sim {

const Standalone& standalone_called(const std::string& name) {
  const Standalone* found = registry::find_standalone(name);
  if (found == nullptr) throw Usage{"no protocol is called " + name + "; quorate lab list shows them"};
  return *found;
}

std::map<std::string, std::string> options_for(const Standalone& protocol, const Words& words) {
  std::map<std::string, std::string> options;
  for (std::size_t i = 2; i < words.size(); ++i) {
    if (const auto added = arena::add_option(protocol, words[i], options); !added) throw Usage{added.error()};
  }
  return options;
}

}  // namespace quorate::sim
