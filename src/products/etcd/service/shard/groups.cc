#include "etcd/service/shard/groups.h"

#include <algorithm>
#include <utility>

#include "api/proto/shards.pb.h"
#include "cluster/rules.h"
#include "cluster/shard_groups.h"
#include "cluster/witnesses.h"
#include "core/codec.h"
#include "etcd/shard/sequencer.h"
#include "etcd/shard/shard_model.h"
#include "registry/pool.h"
#include "server/pool/setup.h"

namespace quorate::server {
namespace {

cluster::Done telling(ShardGroups::Tell tell) {
  return [tell = std::move(tell)](const std::expected<void, cluster::Refusal>& outcome) mutable {
    tell(outcome ? Bytes() : Bytes::copy(outcome.error().words));
  };
}

cluster::Router::Routed routed_to(ShardGroups::Tell tell) {
  return
      [tell = std::move(tell)](replica::Outcome<Bytes> result, NodeId) mutable { tell(std::move(result)); };
}

// Each change of a row goes to all nodes.
bool is_news(std::uint64_t bytes, std::uint64_t known) {
  constexpr std::uint64_t little = 64U << 10U;
  return bytes != 0 &&
         (known == 0 || std::max(bytes, known) - std::min(bytes, known) > std::max(known / 8, little));
}

}  // namespace

const cluster::KeyspaceRow* ShardGroups::own() const {
  const cluster::KeyspaceRow* named = own_serial == 0 ? pool->atlas().keyspace_named(keyspace) : nullptr;
  if (named != nullptr) own_serial = named->serial;
  return pool->atlas().keyspace(own_serial);
}

const cluster::KeyspaceRow* ShardGroups::row_of(std::uint64_t shard) const {
  const cluster::KeyspaceRow* whose = own();
  if (whose == nullptr) return nullptr;
  const cluster::KeyspaceRow* row =
      pool->atlas().keyspace_named(cluster::ShardGroup{whose->serial, shard}.name());
  return row != nullptr && row->spec.model == cluster::shard_model ? row : nullptr;
}

// It founds the pool, if there is none.
void ShardGroups::permit(Tell tell) const {
  pool->refresh([*this, tell = std::move(tell)](const std::expected<void, cluster::Refusal>& fresh) mutable {
    if (!fresh) return tell(Bytes::copy(fresh.error().words));
    const cluster::KeyspaceRow* whose = own();
    const std::size_t nodes = whose != nullptr ? cluster::room_for(pool->atlas(), *whose, replicas)
                                               : pool->atlas().count(cluster::Duty::active);
    tell(replicas <= nodes ? Bytes() : Bytes::copy("shard_replicas asks for more nodes than the pool has"));
  });
}

void ShardGroups::create(std::uint64_t shard, Tell tell) const {
  if (row_of(shard) != nullptr) return tell(Bytes());
  const cluster::KeyspaceRow* whose = own();
  if (whose == nullptr) return tell(Bytes::literal("the pool does not know the keyspace"));
  cluster::Spec spec{cluster::ShardGroup{whose->serial, shard}.name(),
                     std::string(cluster::shard_model),
                     whose->runs,
                     0,
                     replicas,
                     whose->spec.settings};
  pool->change(cluster::Create{std::move(spec)}, telling(std::move(tell)));
}

// Shards also follow their keyspace to another protocol.
void ShardGroups::keep(const std::map<std::uint64_t, std::uint64_t>& kept, std::uint64_t below,
                       bool gateways) const {
  constexpr std::size_t most_at_once = 16;
  const cluster::KeyspaceRow* whose = own();
  if (whose == nullptr) return;
  std::vector<cluster::Change> changes;
  if (whose->gateways != gateways)
    changes.emplace_back(cluster::Amend{.serial = whose->serial, .gateways = gateways});
  for (const auto& [serial, row] : pool->atlas().keyspaces()) {
    const auto group = cluster::ShardGroup::of(row.spec);
    if (!group || group->keyspace != whose->serial || changes.size() == most_at_once) continue;
    const auto bytes = kept.find(group->id);
    if (group->id < below && bytes == kept.end()) {
      changes.emplace_back(cluster::Drop{serial});
    } else if (row.runs != whose->runs && row.next_protocol.empty()) {
      changes.emplace_back(cluster::Amend{.serial = serial, .protocol = whose->runs});
    } else if (bytes != kept.end() && is_news(bytes->second, row.bytes)) {
      changes.emplace_back(cluster::Amend{.serial = serial, .bytes = bytes->second});
    }
  }
  for (cluster::Change& change : changes) pool->change(std::move(change), [](const auto&) {});
}

void ShardGroups::move(const quoratepb::ShardMove& move, Tell tell, int tries) const {
  pool->refresh([*this, move, tries,
                 tell = std::move(tell)](const std::expected<void, cluster::Refusal>& fresh) mutable {
    if (!fresh) return tell(Bytes::copy(fresh.error().words));
    const cluster::Atlas& atlas = pool->atlas();
    const cluster::KeyspaceRow* row = row_of(move.shard());
    if (row == nullptr)
      return tell(Bytes::literal("there is no such shard: `quorate shard list` shows them"));
    const cluster::NodeRow* from = move.from().empty() ? nullptr : atlas.node_named(move.from());
    const cluster::NodeRow* to = move.to().empty() ? nullptr : atlas.node_named(move.to());
    if (from == nullptr || to == nullptr)
      return tell(Bytes::literal("there is no such node: `quorate nodes` lists them"));
    const cluster::Seat* seat = atlas.seat_at(*row, from->id);
    if (seat == nullptr) return tell(Bytes::copy("the shard has no replica at " + from->machine.name));
    if (atlas.seat_at(*row, to->id) != nullptr)
      return tell(Bytes::copy("the shard has a replica at " + to->machine.name + " already"));
    if (row->moving()) return tell(Bytes::literal("the shard is moving: wait for that"));
    if (!pool->pulse().alive(to->id)) return tell(Bytes::copy(to->machine.name + " does not answer"));
    // The pool notes the shard's size and its leader in the same row.
    pool->change(cluster::Move{row->serial, row->version, to->id, seat->id},
                 [*this, move, tries,
                  tell = std::move(tell)](const std::expected<void, cluster::Refusal>& moved) mutable {
                   if (!moved && moved.error().final && tries > 1)
                     return this->move(move, std::move(tell), tries - 1);
                   telling(std::move(tell))(moved);
                 });
  });
}

void ShardGroups::send(std::uint64_t shard, cluster::Asked::Kind kind, Bytes request, Tell tell) const {
  const cluster::KeyspaceRow* row = row_of(shard);
  if (row == nullptr) return tell(std::unexpected(replica::Failure::no_leader));
  pool->route({row->serial, kind, std::move(request), patience}, routed_to(std::move(tell)));
}

// A serial that this copy of the atlas has not reached may be that of a keyspace which is there.
void ShardGroups::send_abroad(cluster::Serial other, Bytes command, Tell tell) const {
  if (other > pool->atlas().head().last_serial) return tell(std::unexpected(replica::Failure::no_leader));
  pool->route({other, cluster::Asked::Kind::command, std::move(command), patience},
              [*this, other, tell = std::move(tell)](replica::Outcome<Bytes> result, NodeId) mutable {
                if (!result && result.error() == replica::Failure::invalid &&
                    pool->atlas().keyspace(other) != nullptr)
                  result = std::unexpected(replica::Failure::no_leader);
                tell(std::move(result));
              });
}

void ShardGroups::places(Tell tell) const {
  pool->survey([*this, tell = std::move(tell)](const cluster::Survey::Loads& loads) mutable {
    const cluster::Atlas& atlas = pool->atlas();
    const cluster::Leaders leaders = leaders_in(loads);
    const auto name_of = [&](NodeId node) {
      return atlas.node(node) != nullptr ? atlas.node(node)->machine.name : "";
    };
    quoratepb::ShardListResponse all;
    for (const auto& [serial, row] : atlas.keyspaces()) {
      const auto group = cluster::ShardGroup::of(row.spec);
      if (!group || own() == nullptr || group->keyspace != own()->serial) continue;
      quoratepb::Shard& listed = *all.add_shards();
      listed.set_id(group->id);
      if (const auto leader = leaders.find(serial); leader != leaders.end())
        listed.set_leader(name_of(leader->second.first));
      for (const cluster::Seat& seat : row.seats) {
        const char* stage = seat.stage == cluster::Stage::voting    ? ""
                            : seat.stage == cluster::Stage::joining ? " (joining)"
                                                                    : " (retiring)";
        listed.add_replicas(name_of(atlas.node_of(seat.id)) + stage);
      }
    }
    tell(Bytes::adopt(all.SerializeAsString()));
  });
}

void ShardGroups::serials(const std::vector<std::string>& names, Tell tell) const {
  std::vector<cluster::Serial> found;
  for (const std::string& name : names) {
    const cluster::KeyspaceRow* row = pool->atlas().keyspace_named(name);
    found.push_back(row != nullptr && row != own() && row->spec.model == "etcd" ? row->serial : 0);
  }
  tell(codec::encode(found));
}

// It has the time-outs and options of its keyspace.
std::expected<runtime::KeyspaceConfig, std::string> shard_seat_config(cluster::Spec spec,
                                                                      const Config& config,
                                                                      const Shares& shares) {
  spec.model = "etcd";
  spec.port = 1;  // a keyspace must name one
  const auto keyspace = keyspace_of(spec, config);
  if (!keyspace) return std::unexpected(keyspace.error());
  auto seat = seat_config(*keyspace, shares);
  if (!seat) return seat;
  seat->model = [] { return std::make_unique<shard::ShardModel>(registry::for_shards()); };
  seat->model_name = cluster::shard_model;
  // One command holds many requests.
  seat->replica.max_pending_bytes = std::max<std::size_t>(seat->replica.max_pending_bytes, 32U << 20U);
  return seat;
}

std::unique_ptr<models::Model> make_shardable_etcd(std::size_t most_answer_bytes) {
  return models::etcd::EtcdModel::create(most_answer_bytes,
                                         std::make_unique<shard::Sequencer>(registry::for_shards()));
}

}  // namespace quorate::server
