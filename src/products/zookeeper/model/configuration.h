// /zookeeper/config: who the servers are, for clients that look for them there. Lines as
// `server.1=host:2888:3888:participant;0.0.0.0:2181`, and behind them `version=` with the zxid that made it
// so.
#pragma once

#include <string>
#include <string_view>

#include "zookeeper/model/operation.h"

namespace quorate::models::znode {

[[nodiscard]] std::string_view servers_of(std::string_view text);
[[nodiscard]] std::int64_t version_of(std::string_view text);
Stat set_servers(std::string_view servers, Tree& tree);

// The logged part of `reconfig`: it checks version and permission, and writes the list. The server has turned
// the client's request into the whole list (`new_members`), and changes the members afterwards.
Error reconfigure(std::string_view body, const Requester& who, Tree& tree, std::string& response);

}  // namespace quorate::models::znode
