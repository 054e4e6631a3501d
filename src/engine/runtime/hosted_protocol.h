// Runs a protocol of any family on a real node. node/hosted.h explains it.
#pragma once

#include "node/hosted.h"
#include "runtime/clock.h"
#include "runtime/node.h"
#include "runtime/participant.h"

namespace quorate::runtime {

template <class Protocol>
using HostedProtocol = node::Hosted<Protocol>;

}  // namespace quorate::runtime
