// Runs beside the node of a pod, as its client. It makes the pool follow the StatefulSet and the chart's
// values, keeps the record, and tells the board whether the pod is ready.
#pragma once

#include "pod/board.h"
#include "pod/spec.h"

namespace quorate::cli::pod {

// Ends the process if the record names another cluster.
[[noreturn]] void keep(const Spec& spec, Board& board);

}  // namespace quorate::cli::pod
