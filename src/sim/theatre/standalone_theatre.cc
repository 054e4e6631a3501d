#include "sim/theatre/standalone_theatre.h"

#include <algorithm>

#include "registry/standalone.h"

namespace quorate::sim {

const Standalone& standalone_called(const std::string& name) {
  const Standalone* found = registry::find_standalone(name);
  if (found == nullptr) throw Usage{"no protocol is called " + name + "; quorate lab list shows them"};
  return *found;
}

std::map<std::string, std::string> options_for(const Standalone& protocol, const Words& words) {
  std::map<std::string, std::string> options;
  for (std::size_t i = 2; i < words.size(); ++i) {
    const std::string name = words[i].substr(0, words[i].find('='));
    if (name == words[i] ||
        std::ranges::find(protocol.options, name, &Standalone::Option::name) == protocol.options.end())
      throw Usage{words[i] + " is no option of " + words[1] + ", as in back_off=none"};
    options[name] = words[i].substr(name.size() + 1);
  }
  return options;
}

}  // namespace quorate::sim
