// Changes of members, leader and protocol. They happen below the model, so they carry no signature. One node
// after another is asked, until the agreed list of members shows the change or f + 1 nodes answer alike.
#pragma once

#include "etcd/proxy/client/votes.h"

namespace quorate::proxy {

// Any other method is unimplemented.
void change_cluster(Nodes& nodes, const Request& request, const Decided& done);

}  // namespace quorate::proxy
