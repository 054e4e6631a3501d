// Gets one signed batch into the log. One node is asked to propose it, and all are asked for the receipt.
#pragma once

#include "etcd/model/signed_batch.h"
#include "etcd/proxy/client/votes.h"

namespace quorate::proxy {

// `relay` is the node that proposes. It moves on while nothing comes of the batch, and outlives the delivery.
// The verdict's body is a SubmitResponse that f + 1 nodes gave. After any error the batch may still be
// applied.
void deliver(Nodes& nodes, std::size_t& relay, const models::etcd::SignedForm& batch,
             const Metadata& metadata, Decided done);

}  // namespace quorate::proxy
