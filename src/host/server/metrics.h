// What /metrics tells of the node itself: its log, its links, its keyspaces. Names are etcd's where it has
// one.
#pragma once

#include <string>

#include "runtime/node.h"
#include "server/service.h"

namespace quorate::server {

void write_node_metrics(std::string& out, const runtime::Node& node, const runtime::Keyspace& keyspace,
                        const cluster::Pool* pool);

// For a model whose API has no metrics of etcd's: those of any member, of its node and of the process.
struct Served;
void write_member_metrics(std::string& out, const Served& served, std::uint64_t leader_changes);

}  // namespace quorate::server
