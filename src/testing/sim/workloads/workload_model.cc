#include "sim/workloads/workload_model.h"

#include "consul/workload/consul_workload.h"
#include "etcd/workload/etcd_workload.h"
#include "ethereum/workload/ethereum_workload.h"
#include "redis/workload/redis_workload.h"
#include "sim/workloads/register_model.h"
#include "zookeeper/workload/znode_workload.h"

namespace quorate::sim {

std::unique_ptr<WorkloadModel> make_workload_model(std::string_view name) {
  if (name == "register") return make_register_workload();
  if (name == "etcd") return make_etcd_workload();
  if (name == "znode") return make_znode_workload();
  if (name == "consul") return make_consul_workload();
  if (name == "redis") return make_redis_workload();
  if (name == "ethereum") return make_ethereum_workload();
  return nullptr;
}

}  // namespace quorate::sim
