// `quorate service list` and `watch`.
#pragma once

#include <string>
#include <vector>

#include "consul/verbs/agents.h"

namespace quorate::cli {

struct ServiceChoice {
  std::string name;  // empty: the services themselves
  std::vector<std::string> tags;
  bool passing = false;
  bool stale = false;
};

int list_services(Agents& agents, const ServiceChoice& choice, Format format);
[[noreturn]] void watch_services(Agents& agents, const ServiceChoice& choice, Format format);

}  // namespace quorate::cli
