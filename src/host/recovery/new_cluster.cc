#include "recovery/new_cluster.h"

#include <algorithm>
#include <filesystem>
#include <random>

#include <fmt/format.h>

#include "cluster/admission.h"
#include "core/codec.h"
#include "core/id_text.h"
#include "process/memory_budget.h"
#include "recovery/exchange.h"
#include "recovery/or_throw.h"
#include "registry/pool.h"
#include "registry/registry.h"
#include "runtime/holdings.h"
#include "runtime/keys.h"
#include "server/logless.h"
#include "server/models.h"
#include "server/pool/refounding.h"

namespace quorate::recovery {
namespace {

bool has_no_log_of_members(const Salvaged& keyspace) {
  const server::Logless* logless = server::find_logless(keyspace.protocol);
  return logless != nullptr && logless->members == nullptr;
}

}  // namespace

NewCluster::NewCluster(Request request) : request_(std::move(request)) {
  read_directories();
  std::vector<std::string> names;
  if (request_.config != nullptr) {
    for (const server::Keyspace& keyspace : request_.config->keyspaces) names.push_back(keyspace.name);
  }
  for (const std::string& name : survivors_->keyspaces()) {
    if (in_configuration(name) == nullptr) names.push_back(name);
  }
  for (const std::string& name : names) plan_keyspace(name);
  if (std::ranges::all_of(kept_, [](const Kept& each) { return each.data.state.empty(); })) {
    throw std::runtime_error(
        "no directory holds the state of any keyspace: a witness has none, and neither has a node that never "
        "caught "
        "up. Name the directory of another node, or restore a backup" +
        (plan_.objections.empty() ? "" : ". " + plan_.objections.front()));
  }
  choose_identity();
  plan_next_steps();
}

void NewCluster::read_directories() {
  const Location& node = request_.node;
  const bool fresh = !runtime::has_identity(node.data) && !request_.others.empty() &&
                     request_.config != nullptr && !or_throw(runtime::holds_states(node.data + "/state")) &&
                     !or_throw(runtime::holds_log(node.log_path()));
  std::vector<NodeDirectory> directories;
  if (!fresh) directories.push_back(NodeDirectory::read(node, request_.log_may_be_lost));
  for (const Location& other : request_.others) {
    locks_.emplace_back(other.data);
    directories.push_back(NodeDirectory::read(other, request_.log_may_be_lost));
  }
  if (request_.dry_run) {
    scratch_.emplace(std::filesystem::temp_directory_path() / "quorate-recover-");
  } else {
    std::filesystem::create_directories(node.data);
    clear_unfinished(node);
    scratch_.emplace(std::filesystem::path(node.data) / scratch_prefix);
  }
  survivors_.emplace(std::move(directories), *scratch_);
  if (!fresh) own_ = &survivors_->directories().front();

  const bool ensemble = request_.config != nullptr && request_.config->zoo_cfg;
  for (const NodeDirectory& directory : survivors_->directories()) {
    const std::string& path = directory.location.data;
    plan_.sources.push_back(fmt::format("{}: {} of cluster {}", path,
                                        survivors_->name_of(directory.identity.node),
                                        to_hex(directory.identity.cluster)));
    if (!directory.damage.empty())
      plan_.objections.push_back(
          fmt::format("Only the flushed states of {} are used. Reason: {}.", path, directory.damage));
    if (!directory.damage.empty() && survivors_->atlas().version() == 0 &&
        std::filesystem::exists(path + "/pool.member"))
      plan_.objections.push_back(
          path + " was in a pool, whose list of keyspaces is lost. So are the keyspaces that it placed.");
    // An ensemble removes servers when it shrinks, and their data may be all that is left of it later.
    if (directory.identity.removed && ensemble)
      plan_.cautions.emplace_back("All writes are lost since the ensemble had removed this server.");
    if (directory.identity.removed && !ensemble)
      plan_.objections.push_back("The cluster has removed the member in " + path +
                                 ", so its data is out of date.");
  }
}

const server::Keyspace* NewCluster::in_configuration(const std::string& name) const {
  if (request_.config == nullptr) return nullptr;
  const auto found = std::ranges::find(request_.config->keyspaces, name, &server::Keyspace::name);
  return found == request_.config->keyspaces.end() ? nullptr : &*found;
}

// A pool remembers a node that has a keyspace in its file, also after it has moved that keyspace away.
bool NewCluster::is_own(const std::string& name) const {
  if (request_.config != nullptr) return in_configuration(name) != nullptr;
  const cluster::KeyspaceRow* row = survivors_->atlas().keyspace_named(name);
  return own_->holds_state(name) || (row != nullptr && row->seat(own_->identity.node) != nullptr);
}

void NewCluster::plan_keyspace(const std::string& name) {
  const server::Keyspace* configured = in_configuration(name);
  Kept keyspace{.data = survivors_->salvage(name, configured), .configured = is_own(name)};
  Salvaged& data = keyspace.data;
  const std::string it = "keyspace '" + name + "'";
  const bool placeable = data.row != nullptr && !data.row->pinned;
  const bool held_here = own_ != nullptr && own_->holds_state(name);
  if (!keyspace.configured && !data.state.empty() && (!placeable || held_here))
    throw std::runtime_error(
        "the data holds the " + it +
        ", which is not configured. Recover with the configuration of a node that has it");
  if (keyspace.configured && data.row != nullptr && !data.row->from_file)
    throw std::runtime_error("the pool has created the " + it + ": take it out of the configuration");
  plan_.objections.insert(plan_.objections.end(), data.damage.begin(), data.damage.end());

  std::vector<std::string>& losses = data.findings.losses;
  if (configured != nullptr && !configured->protocol_at_first && configured->protocol != data.protocol) {
    losses.push_back(fmt::format("It ran {}, and goes on under {}, which the configuration names.",
                                 data.protocol, configured->protocol));
    data.protocol = configured->protocol;
  } else if (keyspace.configured && configured == nullptr && data.changed_protocol) {
    plan_.cautions.push_back(
        fmt::format("If a configuration names a protocol for the {}, that must be {}.", it, data.protocol));
  }
  if (has_no_log_of_members(data)) {
    if (configured == nullptr)
      throw std::runtime_error(it + " is a chain: give the node's --config, which has its key");
    if (data.state.empty()) throw std::runtime_error("no directory holds a state of the chain of " + it);
    const OpenState state = scratch_->open(data.state);
    auto restart =
        server::find_logless(data.protocol)->go_on_alone(*request_.config, *configured, *state.engine);
    if (!restart) throw std::runtime_error(it + ": " + restart.error());
    keyspace.restart = *std::move(restart);
    losses.insert(losses.end(), keyspace.restart.losses.begin(), keyspace.restart.losses.end());
  } else if (data.state.empty() && !keyspace.configured) {
    losses = {"No directory has a replica of it, so the new cluster lacks it."};
  } else if (data.state.empty() && (data.row != nullptr || survivors_->has_replica_of(name))) {
    if (configured == nullptr)
      throw std::runtime_error("no directory has a usable replica of the " + it +
                               ". Name another directory, or give the node's --config to begin it empty");
    plan_.objections.push_back("No directory has a usable replica of the " + it +
                               ". It would begin empty, and without its users.");
  } else if (data.state.empty()) {
    losses = {"It is new in the configuration, and begins empty."};
  }
  plan_.keyspaces.push_back({fmt::format("{} ({}, {})", name, data.model, data.protocol), data.findings});
  if (keyspace.configured || !data.state.empty()) kept_.push_back(std::move(keyspace));
}

void NewCluster::choose_identity() {
  const server::Config* config = request_.config;
  NodeInfo self;
  if (own_ == nullptr) {
    if (config->id.none()) throw std::runtime_error(config->source + " names no id for the node");
    identity_.node = config->id;
    identity_.token = config->cluster;
  } else {
    const runtime::Identity& old = own_->identity;
    if (config != nullptr && config->source != "flags" && !config->zoo_cfg && !config->join && config->id &&
        config->id != old.node) {
      throw std::runtime_error(fmt::format("{} belongs to node {}, the configuration says {}",
                                           own_->location.data, old.node.value, config->id.value));
    }
    identity_.node = old.node;
    identity_.token = old.token;
    identity_.incarnation = old.incarnation;
    // Each of these is more recent than the one before.
    if (const auto first = old.initial.find(old.node); first != old.initial.end()) self = first->second;
    for (const Kept& keyspace : kept_) {
      const Member* member = keyspace.data.members.find(old.node);
      if (member == nullptr) continue;
      if (const auto told = codec::decode<NodeInfo>(member->context); told && !told->peer_urls.empty())
        self = *told;
    }
    const cluster::NodeRow* row = survivors_->atlas().node(old.node);
    if (row != nullptr && !row->machine.peer_urls.empty())
      self = {row->machine.name, row->machine.peer_urls, {}};
  }
  if (config != nullptr && config->pool.seeds.empty()) self = {config->name, config->peer_urls, {}};
  if (config == nullptr && self.peer_urls.empty() && own_->identity.initial.empty())
    throw std::runtime_error(
        "the data does not tell this node's address. Give its --config, or start it with "
        "--force-new-cluster");
  self.client_urls.clear();
  identity_.initial = {{identity_.node, self}};
  identity_.cluster = server::cluster_id(std::to_string(std::random_device()()), identity_.initial);
}

void NewCluster::plan_next_steps() {
  plan_.cautions.insert(
      plan_.cautions.end(),
      {"Writes that only the other members had are lost, and writes that were never acknowledged may appear.",
       "Revisions and zxids may be used again, so restart the clients that watch or cache.",
       "Never start the other members from their data. This node refuses them, but a majority of them would "
       "be a "
       "second cluster."});
  std::vector<std::string>& steps = plan_.next_steps;
  if (request_.config != nullptr && request_.config->zoo_cfg) {
    steps = {"Empty the directories of the other servers but for myid, and start them.",
             "With reconfigEnabled=true, add them by `reconfig`."};
    return;
  }
  const bool pooled = survivors_->atlas().version() != 0;
  const std::vector<std::string>& urls = identity_.initial.begin()->second.peer_urls;
  if (pooled) {
    const auto address = urls.empty() ? std::unexpected(std::string()) : net::parse_address(urls.front());
    steps.push_back(
        fmt::format("Print the token with `quorate node token`. On each other machine, run `quorate serve "
                    "--join {} --data DIR "
                    "--token TOKEN` with an empty DIR. The replicas then grow back.",
                    address ? net::to_string(*address) : "HOST:PORT"));
  }
  bool by_hand = false;
  for (const Kept& keyspace : kept_) {
    if (!has_no_log_of_members(keyspace.data)) {
      by_hand = by_hand || !pooled || (keyspace.data.row != nullptr && keyspace.data.row->pinned);
      continue;
    }
    const std::string file = request_.node.data + "/" + restart_file(keyspace.data.name);
    steps.push_back(
        fmt::format("Start each other node of the chain '{}' with an empty data directory and join = true.{}",
                    keyspace.data.name,
                    keyspace.restart.file.empty() ? "" : " Copy " + file + " into that directory first."));
  }
  if (!by_hand) return;
  // A second voter that is not running yet would take the quorum away from the only member.
  steps.push_back(std::string(pooled ? "For a pinned keyspace, add" : "Add") +
                  " each other member with `quorate member add NAME --peer-urls URL --learner`. Start it "
                  "with an empty data "
                  "directory and join = true in place of its id (--initial-cluster-state existing). When it "
                  "has caught up, run `quorate member promote NAME`.");
}

runtime::RestoreConfig NewCluster::restore_of(const Kept& keyspace, const Location& built) const {
  const Salvaged& data = keyspace.data;
  runtime::RestoreConfig how;
  how.id_by_state = true;
  how.directory = built.data;
  how.log_directory = built.log;
  how.segment_bytes =
      request_.config != nullptr ? request_.config->segment_bytes : server::Config().segment_bytes;
  how.identity = identity_;
  how.keyspace = data.name;
  const auto copy_into = [this, &data](storage::Engine& engine) -> std::uint64_t {
    return data.state.empty() ? 0 : copy_model_rows(*scratch_->open(data.state).engine, engine);
  };
  if (const server::Logless* logless = server::find_logless(data.protocol)) {
    how.runs = registry::for_directory();
    how.runs->name = logless->name;
    how.stands_alone = logless->members == nullptr;
    if (!how.stands_alone) how.model = logless->members;
    how.fill = [](storage::Engine& /*log of members*/) { return runtime::Restored{Index(1)}; };
    how.fill_companion = copy_into;
    return how;
  }
  how.runs = *or_throw(registry::find(data.protocol));
  how.model = [make = or_throw(server::find_data_model(data.model))->make] {
    return make(server::MemoryBudget().answers);
  };
  how.fill = [copy_into, index = std::max(Index(data.findings.position), Index(1))](storage::Engine& engine) {
    return runtime::Restored{index, copy_into(engine)};
  };
  return how;
}

// A validator keeps the records of what it has signed, so that it never contradicts them.
std::vector<Write> NewCluster::records_of(const Kept& keyspace) const {
  Records records = keyspace.restart.records;
  if (own_ != nullptr) {
    const Records& old = own_->log_of(node::keyspace_id(keyspace.data.name)).records;
    records.insert(old.begin(), old.end());
  }
  std::vector<Write> writes;
  for (const auto& [key, value] : records) writes.emplace_back(PutRecord{key, value});
  return writes;
}

// A node that joined reads its name and its host from what let it in. That must be of the new pool, or the
// node would take the old pool's atlas for a newer one.
void NewCluster::write_seed(cluster::Delta charter, ClusterId cluster, const Location& built) const {
  const bool from_file = std::ranges::any_of(kept_, &Kept::configured);
  if (from_file || survivors_->atlas().node(identity_.node) == nullptr) return;
  charter.nodes.front().machine = survivors_->atlas().node(identity_.node)->machine;
  charter.keyspaces.clear();
  const cluster::Verdict verdict{
      cluster::Verdict::Kind::admitted, {}, cluster, identity_.token, std::move(charter)};
  or_throw(runtime::write_private(built.data, "/pool.seed", codec::encode(verdict).str()));
}

void NewCluster::carry_out() {
  const Location built = begin_exchange(request_.node);
  std::vector<runtime::RestoreConfig> all;
  all.reserve(kept_.size());  // `pooled` points into it
  std::vector<server::RefoundedKeyspace> pooled;
  for (const Kept& keyspace : kept_) {
    all.push_back(restore_of(keyspace, built));
    if (all.back().stands_alone)
      all.front().groups[node::keyspace_id(keyspace.data.name)] = records_of(keyspace);
    if (keyspace.data.row == nullptr) continue;
    pooled.push_back({*keyspace.data.row, &all.back(), keyspace.configured});
    pooled.back().row.spec.protocol = keyspace.data.protocol;
  }
  const cluster::Atlas& old = survivors_->atlas();
  if (old.version() != 0) {
    const cluster::KeyspaceRow* directory = old.keyspace(cluster::directory_serial);
    const std::string policy = directory != nullptr ? directory->spec.settings : "";
    cluster::Delta charter = server::refound_pool(old.head(), pooled, all.front(), policy);
    write_seed(std::move(charter), or_throw(runtime::restore_keyspaces(all)).cluster, built);
  } else {
    or_throw(runtime::restore_keyspaces(all));
  }
  for (const Kept& keyspace : kept_) {
    if (!keyspace.configured) continue;
    const std::string state = built.data + "/state/" + keyspace.data.name;
    if (!runtime::note_model(state, keyspace.data.model))
      throw std::runtime_error(state + " can not be written");
    if (keyspace.restart.file.empty()) continue;
    const std::string file = "/" + restart_file(keyspace.data.name);
    or_throw(runtime::write_private(built.data, file.c_str(), keyspace.restart.file));
  }
  commit_exchange(request_.node);
}

}  // namespace quorate::recovery
