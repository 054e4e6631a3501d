// The Jobs of the chart. Each backup is a directory of `quorate snapshot save --all`, named by its time. They
// give the exit code, or throw Failure.
#pragma once

#include <cstddef>
#include <string>

#include "pod/spec.h"

namespace quorate::cli::pod {

int back_up(const Spec& spec, const std::string& directory, std::size_t kept);
// Onto the volume of pod 0. `name` empty: the newest.
int restore(const Spec& spec, const std::string& directory, std::string name);

}  // namespace quorate::cli::pod
