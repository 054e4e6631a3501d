// `quorate export zookeeper`: a data directory for ZooKeeper from those of Quorate's servers.
#pragma once

#include <string>
#include <vector>

namespace quorate::cli {

int export_data(std::vector<std::string> args);

}  // namespace quorate::cli
