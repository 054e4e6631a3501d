// The numbers of each namespace. Their names are the text of clients, which must not break a line or a label.
#pragma once

#include <string>
#include <vector>

#include "zookeeper/api/numbers.h"
#include "zookeeper/model/znode_model.h"

namespace quorate::api::zookeeper {

void add_namespaces(std::vector<Named>& all, const models::znode::ZnodeModel& model);  // for `mntr`
void write_namespaces(std::string& out, const models::znode::ZnodeModel& model);       // for Prometheus

}  // namespace quorate::api::zookeeper
