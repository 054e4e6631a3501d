#include "server/models.h"

#include <algorithm>

#include "consul/service/consul_client.h"
#include "consul/service/consul_keyspace.h"
#include "consul/service/consul_logins.h"
#include "etcd/model/etcd_model.h"
#include "etcd/service/etcd_keyspace.h"
#include "etcd/service/etcd_logins.h"
#include "etcd/service/shard/groups.h"
#include "etcd/shard/merge.h"
#include "ethereum/service/ethereum_keyspace.h"
#include "ethereum/service/ethereum_logins.h"
#include "redis/model/redis_model.h"
#include "redis/service/redis_keyspace.h"
#include "redis/service/redis_logins.h"
#include "zookeeper/model/znode_model.h"
#include "zookeeper/service/zookeeper_keyspace.h"
#include "zookeeper/service/zookeeper_logins.h"

namespace quorate::server {
namespace {

template <class Keyspace>
std::unique_ptr<Service> serve_as(const Served& served) {
  return std::make_unique<Keyspace>(served);
}

constexpr DataModel all_data_models[] = {
    {.name = "etcd",
     .backup = &etcd_backup,
     .make = [](std::uint64_t answer_bytes) -> std::unique_ptr<models::Model> {
       // Larger answers go out in portions.
       return make_shardable_etcd(std::clamp<std::uint64_t>(answer_bytes / 4, 4U << 20U, 64U << 20U));
     },
     .serve = &serve_as<EtcdKeyspace>,
     .logins = &etcd_logins,
     .objection = &etcd_objection,
     .sharding = &shard::sharding},
    {.name = "zookeeper",
     .backup = &zookeeper_backup,
     .make = [](std::uint64_t) -> std::unique_ptr<models::Model> {
       return models::znode::ZnodeModel::create();
     },
     .serve = &serve_as<ZookeeperKeyspace>,
     .logins = &zookeeper_logins},
    {.name = "consul",
     .backup = &consul_backup,
     .make = &make_consul_model,
     .serve = &serve_consul,
     .logins = &consul_logins,
     .lists_nodes = true,
     .start_agent = &start_consul_client,
     .objection = &consul_files_objection},
    {.name = "redis",
     .backup = &redis_backup,
     .make = &make_redis_model,
     .serve = &serve_redis,
     .logins = &redis_logins,
     .periodic_interval = models::redis::tick_interval,
     .objection = &redis_objection},
    {.name = "ethereum",
     .backup = &ethereum_backup,
     .make = &make_ethereum_model,
     .serve = &serve_ethereum,
     .logins = &ethereum_logins,
     .objection = &genesis_objection,
     .objection_to_new = &ethereum_objection},
};

}  // namespace

std::span<const DataModel> data_models() { return all_data_models; }

std::vector<std::string> data_model_names() {
  std::vector<std::string> names;
  for (const auto& model : all_data_models) names.emplace_back(model.name);
  return names;
}

std::expected<const DataModel*, std::string> find_data_model(std::string_view name) {
  const auto* found = std::ranges::find(all_data_models, name, &DataModel::name);
  if (found != std::end(all_data_models)) return found;
  std::string known;
  for (const auto& model : all_data_models) known += (known.empty() ? "" : ", ") + std::string(model.name);
  return std::unexpected("there is no data model '" + std::string(name) + "'; there are: " + known);
}

}  // namespace quorate::server
