#include "etcd/api/snapshot.h"
#include "etcd/model/store.h"
#include "etcd/service/etcd_keyspace.h"

namespace quorate::server {

static_assert(models::etcd::table::meta == backup::summary_table);

// Only release 0.1 saved this model as rows, so only its files need a summary.
const backup::Format etcd_backup{.summary =
                                     [](storage::Engine& small, const backup::RowCounts&) {
                                       const models::etcd::State state = models::etcd::load_state(small);
                                       return backup::Summary{state.revision,
                                                              static_cast<std::uint64_t>(state.keys)};
                                     },
                                 .content = &api::etcd::snapshot_content};

}  // namespace quorate::server
