// etcdserverpb.Maintenance.
#pragma once

#include "etcd/api/core.h"
#include "etcd/api/router.h"

namespace quorate::api::etcd {

// The versions told to clients, who choose by them what they ask for: Kubernetes wants watch progress
// from 3.5.13 on, its kubeadm takes no server before 3.5.24. What 3.6 changed (codes of some errors) is not
// so here.
inline constexpr const char* server_version = "3.5.36";
inline constexpr const char* cluster_version = "3.5.0";

class MaintenanceService {
 public:
  explicit MaintenanceService(Core& core) : core_(core) {}
  void add_to(Router& router);

 private:
  void hash(http::Call& call);
  void status(CallPtr call);
  void move_leader(CallPtr call, const Message& message);

  Core& core_;
};

}  // namespace quorate::api::etcd
