#include "command/verbs.h"

#include <array>

#include "cli/cluster/downgrade.h"
#include "cli/dev/place.h"
#include "cli/doctor/doctor.h"
#include "cli/proof/proof.h"
#include "consul/verbs/service.h"
#include "etcd/verbs/import.h"
#include "etcd/verbs/mirror.h"
#include "etcd/verbs/shard/shard.h"
#include "ethereum/verbs/ledger.h"
#include "zookeeper/verbs/export_zookeeper.h"

namespace quorate::cli {

std::span<const ClientVerb> client_verbs() {
  static constexpr std::array kVerbs = {
      ClientVerb{"get", "read a key or a range of keys", &get},
      ClientVerb{"put", "store a value under a key", &put},
      ClientVerb{"del", "delete a key or a range of keys", &del},
      ClientVerb{"txn", "compare, then do one list of operations or the other", &txn},
      ClientVerb{"watch", "show changes as they happen", &watch},
      ClientVerb{"lease", "grant, revoke, keep-alive, timetolive, list", &lease},
      ClientVerb{"lock", "hold a lock, or run a command under it", &lock},
      ClientVerb{"elect", "stand for election, or observe one", &elect},
      ClientVerb{"queue", "a shared queue: put, take, list", &queue},
      ClientVerb{"barrier", "make processes wait: hold, wait, release", &barrier},
      ClientVerb{"counter", "a shared counter: add, get", &counter},
      ClientVerb{"status", "the state of every member", &status},
      ClientVerb{"doctor", "whether the cluster is healthy, and if not, why", &doctor},
      ClientVerb{"member", "list, add, remove, update, promote", &member},
      ClientVerb{"keyspace", "list, show, create, set, drop", &keyspace},
      ClientVerb{"shard", "list, split, merge, move, begin", &shard_verb},
      ClientVerb{"nodes", "the nodes of the cluster: state, zone, replicas, load", &nodes},
      ClientVerb{"node", "token, drain, resume, remove", &node_verb},
      ClientVerb{"znode", "ZooKeeper's nodes: get, set, ls, create, delete, stat, watch", &zookeeper_nodes},
      ClientVerb{"service", "Consul's services: register, deregister, list, watch", &service_verb},
      ClientVerb{"ledger", "Ethereum's ledger: status, send, stake, vote, swap", &ledger_verb},
      ClientVerb{"endpoint", "status, health, hashkv of each server", &endpoint},
      ClientVerb{"move-leader", "hand leadership to another member", &move_leader},
      ClientVerb{"place", "how long a write would take under each leader", &place},
      ClientVerb{"snapshot", "save the whole store to a file, restore, status", &snapshot},
      ClientVerb{"import", "take over the data of etcd, ZooKeeper or Consul", &import_data},
      ClientVerb{"export", "give the data back to ZooKeeper", &export_data},
      ClientVerb{"mirror", "follow a running etcd and take over from it, or go back", &mirror},
      ClientVerb{"downgrade", "go back to an earlier release: validate, enable, cancel", &downgrade},
      ClientVerb{"compaction", "discard the history before a revision", &compaction},
      ClientVerb{"defrag", "give freed space back", &defrag},
      ClientVerb{"alarm", "list or disarm alarms", &alarm},
      ClientVerb{"user", "add, delete, get, list, passwd, grant-role, revoke-role", &user},
      ClientVerb{"role", "add, delete, get, list, grant-permission, revoke-permission", &role},
      ClientVerb{"auth", "authentication: enable, disable, status", &auth},
      ClientVerb{"proxy", "serve etcd's API from what enough nodes say alike", &voting_proxy},
      ClientVerb{"verify", "check a receipt of the verifiable log, offline", &verify_file},
      ClientVerb{"audit", "follow the verifiable log, and check each step", &audit_log},
      ClientVerb{"bench", "load a cluster and measure it", &bench},
      ClientVerb{"completion", "shell completion for bash, zsh, fish", &completion},
  };
  return kVerbs;
}

}  // namespace quorate::cli
