// What a node tells the tools that watch a ZooKeeper keyspace, and where they reach it.
#pragma once

#include <expected>
#include <string>

#include "http/access.h"
#include "server/listeners.h"
#include "zookeeper/api/facts.h"
#include "zookeeper/api/port.h"

namespace quorate::server {

// `servers`: the text of /zookeeper/config.
[[nodiscard]] api::zookeeper::NodeFacts facts_of(const Served& served, const std::string& servers,
                                                 const Listeners& listeners);
void note_leader(const Served& served, api::zookeeper::Port& port);  // at the start, and at each change
// Histograms, from which a dashboard gets the quantiles of any span of time.
void write_request_times(std::string& out, const api::zookeeper::Counts& counts);

[[nodiscard]] http::Access::Rules page_rules(const Served& served);
// The AdminServer's port, and that of Prometheus.
[[nodiscard]] std::expected<void, std::string> listen_for_tools(const Served& served, Listeners& listeners,
                                                                http::Handler& admin,
                                                                http::Handler& prometheus,
                                                                http::Limits limits);

}  // namespace quorate::server
