#include "lab/protocols.h"

#include <fmt/format.h>

#include "registry/purposes.h"
#include "registry/registry.h"
#include "registry/standalone.h"

namespace quorate::lab {

std::vector<Entry> protocols() {
  std::vector<Entry> out;
  for (const Descriptor& each : registry::all()) {
    out.push_back({.name = each.name,
                   .title = each.title,
                   .family = "keyspaces",
                   .faults = registry::faults_of(each),
                   .paper = each.paper,
                   .use_when = registry::use_when(each),
                   .nodes_for = each.nodes_for,
                   .log = &each});
  }
  for (const Standalone& each : registry::standalone()) {
    out.push_back({.name = each.name,
                   .title = each.title,
                   .family = registry::family_of(each),
                   .faults = registry::faults_of(each),
                   .paper = each.paper,
                   .use_when = each.use_when,
                   .nodes_for = each.nodes_for,
                   .alone = &each});
  }
  return out;
}

bool in_server(const Entry& protocol) { return registry::find(protocol.name).has_value(); }

std::string nodes_formula(const Entry& protocol) {
  const std::size_t each = protocol.nodes_for(2) - protocol.nodes_for(1);
  const std::size_t more = protocol.nodes_for(1) - each;
  return fmt::format("{}f+{}", each == 1 ? "" : std::to_string(each), more);
}

}  // namespace quorate::lab
