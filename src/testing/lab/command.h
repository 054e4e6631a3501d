// The verb `quorate lab`: to see, compare and choose protocols. Its own verbs are in lab/verbs/, one file
// each.
#pragma once

#include <string>
#include <vector>

#include "sim/sim_command.h"

namespace quorate::lab {

// `arguments` without the program's name and "lab". Gives the exit status: 0, 1 if what was asked for did not
// come out, 2 for a wrong command line.
int lab_main(std::vector<std::string> arguments, const sim::Dress& dress = {});

}  // namespace quorate::lab
