// `quorate sim ledger`: runs of a ledger on a chain.
#pragma once

#include <functional>
#include <string>
#include <vector>

namespace CLI {
class App;
}

namespace quorate::sim::chains {

// `dress` sees the command line before it is read, and may end the program by giving false.
int ledger_main(std::vector<std::string> args, const std::function<bool(CLI::App&)>& dress);

}  // namespace quorate::sim::chains
