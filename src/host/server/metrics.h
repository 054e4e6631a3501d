// What /metrics tells of the node itself: its log, its links, its keyspaces. Names are etcd's where it has
// one.
#pragma once

#include <string>

#include "runtime/node.h"
#include "server/service.h"

namespace quorate::server {

void write_node_metrics(std::string& out, const Premises& premises);

// For a model whose API has no metrics of etcd's: those of any member, of its node and of the process.
void write_member_metrics(std::string& out, const Premises& premises, std::uint64_t leader_changes);

}  // namespace quorate::server
