// What a pod makes of its volume: it goes on with the node there, joins the cluster of the record, or founds
// the first one.
#pragma once

#include <optional>
#include <string>

#include "config/config.h"
#include "pod/board.h"
#include "pod/kubernetes.h"
#include "runtime/identity.h"

namespace quorate::cli::pod {

// Waits until it is known. Throws Failure if the pod must not start.
[[nodiscard]] server::Config configure_node(const Spec& spec, Board& board);

// Of the node in a directory. Throws Failure if the file is damaged, or if the node runs.
[[nodiscard]] std::optional<runtime::Identity> identity_in(const std::string& directory);

// Moves the node's directory out of the way, and keeps it. Throws Failure.
void set_aside(const Spec& spec);
void move_durably(const Spec& spec, const std::string& from, const std::string& to);  // within the volume

[[nodiscard]] std::string time_as_name();  // now, in UTC; later ones sort behind

}  // namespace quorate::cli::pod
