// Asks the other servers for their reports. The question is the asker's own report.
#pragma once

#include <functional>
#include <vector>

#include "config/config.h"
#include "net/peers.h"
#include "zookeeper/service/zoo_agreement.h"

namespace quorate::server {

// What the configuration says of the server with this number.
[[nodiscard]] ZooReport report_from(const Config& config, std::uint64_t number);

// Whether other servers are dialled with TLS. A standalone server has no port of its own to tell by.
[[nodiscard]] bool dials_with_tls(const Config& config);

// Every server of the lists is asked, at each address that they have for it. `done` is called once, and at
// once if there is nobody to ask.
void survey(net::Peers& links, const Config& config, const ZooReport& own,
            const std::vector<ZooServers>& lists, std::function<void(ZooReports)> done);

}  // namespace quorate::server
