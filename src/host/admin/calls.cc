#include "admin/calls.h"

#include "admin/service.h"
#include "backup/calls.h"

namespace quorate::admin {

void add_calls(Service& service) {
  add_status_calls(service);
  if (!service.has_etcd_api()) add_member_calls(service);
  add_pool_calls(service);
  backup::add_backup_calls(service);
}

}  // namespace quorate::admin
