// The calls of quoratepb.Backup (proto/backup.proto).
#pragma once

namespace quorate::admin {
class Service;
}

namespace quorate::backup {

void add_backup_calls(admin::Service& service);

}  // namespace quorate::backup
