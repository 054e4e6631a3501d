// `quorate sim far`: the table of docs/guide/far-apart.md.
#pragma once

#include <functional>
#include <string>
#include <vector>

namespace CLI {
class App;
}

namespace quorate::sim::far {

// `dress` sees the command line before it is read, and may end the program by giving false.
int far_main(std::vector<std::string> args, const std::function<bool(CLI::App&)>& dress);

}  // namespace quorate::sim::far
