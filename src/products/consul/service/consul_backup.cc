#include "consul/model/backup.h"
#include "consul/service/consul_keyspace.h"

namespace quorate::server {

const backup::Format consul_backup{
    .marks = &models::consul::is_mark, .summary = [](storage::Engine& small, const backup::RowCounts& rows) {
      backup::Summary summary{static_cast<std::int64_t>(models::consul::index_in(small))};
      for (std::size_t table = 0; table < rows.size(); ++table)
        summary.keys += models::consul::is_entry(static_cast<storage::Table>(table)) ? rows[table] : 0;
      return summary;
    }};

}  // namespace quorate::server
