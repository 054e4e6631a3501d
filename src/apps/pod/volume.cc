#include "pod/volume.h"

#include <algorithm>
#include <filesystem>
#include <thread>

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include "command/command.h"
#include "config/keyspace_text.h"
#include "core/id_text.h"
#include "joining/applicant.h"
#include "registry/registry.h"
#include "runtime/data_directory.h"
#include "server/models.h"
#include "storage/posix_disk.h"

namespace quorate::cli::pod {
namespace {

constexpr auto between_looks = std::chrono::milliseconds(500);

// It also checks the settings, so every pod calls it.
server::Config as_founder(const Spec& spec) {
  std::vector<std::string> protocols;
  for (const auto& protocol : registry::all()) protocols.emplace_back(protocol.name);
  auto config = server::parse_config(founder_text(spec, spec.ordinal(), spec.data()), "the chart's values",
                                     protocols, server::data_model_names());
  if (!config) throw Failure{kError, config.error()};
  config->keyspaces.front().protocol_at_first = true;  // the pool changes it
  return *std::move(config);
}

// The founder, or a member that etcd's flags have started.
void take_identity(server::Config& config, const runtime::Identity& kept) {
  const NodeInfo own = config.members.begin()->second;
  config.cluster = kept.token;
  config.id = kept.node;
  config.join = kept.initial.empty();
  config.members = kept.initial;
  config.members.try_emplace(kept.node, own);
}

void make_joiner(server::Config& config, const Spec& spec, std::string token) {
  if (const auto& tls = config.keyspaces.front().tls) {
    config.pool.certificate = tls->certificate;
    config.pool.key = tls->key;
  }
  config.pool.seeds = spec.seeds;
  config.pool.token = std::move(token);
  config.pool.host = spec.host_of(spec.ordinal());
  config.pool.peer_port = spec.peer_port;
  config.id = {};
  config.members.clear();
  config.keyspaces.clear();
}

void check_fixed(const Spec& spec, const Record& record) {
  for (const KeyspaceSpec& each : spec.keyspaces) {
    const std::string began = record.get("fixed." + each.name);
    if (began.empty() || began == each.fixed) continue;
    throw Failure{kError, fmt::format("keyspace {} began with {}, and the values now say {}. A pool can not "
                                      "change that. Take the change back",
                                      each.name, began, each.fixed)};
  }
}

// Half of a node must never be left, so the directory loses its name first.
void erase_if_removed(const Spec& spec) {
  const std::string erased = spec.volume + "/erased";
  std::error_code ignored;
  std::filesystem::remove_all(erased, ignored);
  const auto kept = identity_in(spec.data());
  if (!kept || !kept->removed) return;
  spdlog::info("the pool has removed the node of this volume, so the pod joins as a new one");
  move_durably(spec, spec.data(), erased);
  std::filesystem::remove_all(erased, ignored);
}

// A node with data starts while the API server is away: that may keep its own data here. The keeper looks
// again before the pod is ready.
void check_against_record(const Spec& spec, const runtime::Identity& kept) {
  Record record;
  try {
    record = Kubernetes(spec).record();
  } catch (const Failure& failure) {
    return spdlog::warn("{}", failure.text);
  }
  check_fixed(spec, record);
  const std::string recorded = record.get("cluster");
  if (recorded.empty() || recorded == to_hex(kept.cluster)) return;
  if (!record.get("restored").empty()) return set_aside(spec);
  throw Failure{kError,
                fmt::format("this volume holds a node of cluster {0}, and the Secret {1}-cluster names "
                            "cluster {2}. To give up the volume: kubectl delete pvc/data-{3} pod/{3}",
                            to_hex(kept.cluster), spec.set, recorded, spec.name)};
}

// Why the pod can not found a cluster. The record may have been deleted, so the volumes count too.
std::string against_founding(const Spec& spec) {
  if (spec.ordinal() != 0) return "no cluster is recorded yet";
  const std::uint32_t pods = Kubernetes(spec).scale().wanted;
  if (pods == 0) return "the StatefulSet is scaled to 0";
  for (std::uint32_t other = 1; other < pods; ++other) {
    if (holding_at(spec.host_of(other), spec.probe_port) != Holding::empty)
      return "no cluster is recorded yet, and " + spec.name_of(other) +
             " has not said that its volume is empty";
  }
  return {};
}

// Nothing: this pod founds the cluster.
std::optional<std::string> await_token(const Spec& spec, Board& board) {
  for (;; std::this_thread::sleep_for(between_looks)) {
    Record record;
    try {
      record = Kubernetes(spec).record();
      if (record.get("token").empty()) {
        const std::string why =
            record.get("cluster").empty() ? against_founding(spec) : "the cluster has recorded no token yet";
        if (why.empty()) return std::nullopt;
        board.wait_for(why);
        continue;
      }
    } catch (const Failure& failure) {
      board.wait_for(failure.text);
      continue;
    }
    check_fixed(spec, record);
    board.wait_for(fmt::format("its volume is empty, and it waits for a majority of cluster {} to let it in",
                               record.get("cluster")));
    return record.get("token");
  }
}

// The last one that was known serves while the API server is away.
std::string find_zone(const Spec& spec) {
  if (spec.zone_label.empty()) return {};
  const std::string file = spec.volume + "/zone";
  std::string zone;
  try {
    zone = Kubernetes(spec).zone();
  } catch (const Failure&) {
    zone = content_of(file);
    if (zone.empty()) throw;
  }
  if (!server::is_node_name(zone) || zone.empty())
    throw Failure{kError,
                  "zones are on, and the machine " + spec.machine + " has no label " + spec.zone_label};
  if (zone != content_of(file) && !storage::write_durably(file, zone))
    spdlog::warn("{} can not be written", file);
  return zone;
}

}  // namespace

std::string time_as_name() { return fmt::format("{:%Y-%m-%d-%H%M%S}", fmt::gmtime(std::time(nullptr))); }

std::optional<runtime::Identity> identity_in(const std::string& directory) {
  if (!runtime::has_identity(directory)) return std::nullopt;
  auto opened = runtime::DataDirectory::open(directory);
  if (!opened) throw Failure{kError, opened.error()};
  return opened->identity();
}

void move_durably(const Spec& spec, const std::string& from, const std::string& to) {
  std::error_code error;
  std::filesystem::rename(from, to, error);
  if (error) throw Failure{kIo, fmt::format("{} can not be moved to {}: {}", from, to, error.message())};
  if (const auto synced = storage::sync_directory_at(spec.volume); !synced)
    throw Failure{kIo, synced.error().what};
}

void set_aside(const Spec& spec) {
  const std::string aside = spec.volume + "/before-" + time_as_name();
  move_durably(spec, spec.data(), aside);
  spdlog::warn("a restored cluster takes the place of this volume's. Its data is kept in {}", aside);
}

server::Config configure_node(const Spec& spec, Board& board) {
  server::Config config = as_founder(spec);
  config.pool.zone = find_zone(spec);
  erase_if_removed(spec);
  if (const auto kept = identity_in(spec.data())) check_against_record(spec, *kept);
  if (const auto kept = identity_in(spec.data())) {
    board.holding = Holding::member;
    joining::kept_seed(spec.data()) ? make_joiner(config, spec, {}) : take_identity(config, *kept);
    return config;
  }
  board.holding = Holding::empty;
  if (auto token = await_token(spec, board)) {
    make_joiner(config, spec, *std::move(token));
  } else {
    spdlog::info("no cluster is recorded, and all volumes are empty: this pod founds one");
  }
  return config;
}

}  // namespace quorate::cli::pod
