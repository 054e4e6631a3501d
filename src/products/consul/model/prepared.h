// Runs prepared queries.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "consul/model/consul_model.h"

namespace quorate::models::consul {

struct Asker {  // the agent where a query is run
  std::string_view node{};
  std::string_view datacenter{};
  std::optional<Caller> caller{};  // none: ACLs are off
};

// The query with this id or name, or else the template with the longest name that begins it, filled in.
[[nodiscard]] std::optional<Query> resolve(const ConsulModel& model, std::string_view name,
                                           const Asker& asker);

// The healthy instances that a resolved query selects, and that its token (or else the caller's) may see.
// They are in the catalog's order: the caller shuffles them, and then calls put_first().
[[nodiscard]] std::vector<const Instance*> execute(const ConsulModel& model, const Query& query,
                                                   const Asker& asker);

// There are no network coordinates, so only the instances on the node `near` itself count as near.
void put_first(std::vector<const Instance*>& instances, std::string_view near, const Asker& asker);

// Why a template can not be filled in; empty if it can.
[[nodiscard]] std::string template_error(const Query& query);

}  // namespace quorate::models::consul
