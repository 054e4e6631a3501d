// `quorate sim pool`: runs of a whole pool.
#pragma once

#include <functional>
#include <string>
#include <vector>

namespace CLI {
class App;
}

namespace quorate::sim::pool {

// `dress` sees the command line before it is read, and may end the program by giving false.
int pool_main(std::vector<std::string> args, const std::function<bool(CLI::App&)>& dress);

}  // namespace quorate::sim::pool
