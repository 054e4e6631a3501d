// A compaction with `physical`: it is answered once this member has removed the old rows.
#pragma once

#include "etcd/api/core.h"

namespace quorate::api::etcd {

void compact_physically(Core& core, const CallPtr& call, const etcdserverpb::CompactionRequest& request);

}  // namespace quorate::api::etcd
