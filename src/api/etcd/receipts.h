// quoratepb.Log: writes with a receipt of the verifiable log.
#pragma once

#include "api/etcd/core.h"
#include "api/etcd/router.h"

namespace quorate::api::etcd {

void add_receipts(Router& router, Core& core);

}  // namespace quorate::api::etcd
