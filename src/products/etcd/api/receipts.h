// quoratepb.Log: writes with a receipt of the verifiable log.
#pragma once

#include "etcd/api/core.h"
#include "etcd/api/router.h"

namespace quorate::api::etcd {

void add_receipts(Router& router, Core& core);

}  // namespace quorate::api::etcd
