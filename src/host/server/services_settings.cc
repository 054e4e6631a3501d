// The part of Services that changes the settings of a running keyspace, and stops one that has failed.
//
// A new quota is written into the running service's Keyspace. For any other change the service is shut down
// and a new one is opened on the same replica, which goes on voting meanwhile.
#include <algorithm>
#include <filesystem>
#include <utility>

#include <boost/asio/post.hpp>
#include <fmt/ranges.h>
#include <spdlog/spdlog.h>

#include "config/declared_settings.h"
#include "server/check.h"
#include "server/pool/setup.h"
#include "server/services.h"

namespace quorate::server {
namespace {

// Far longer than a replica holds the completion of any request.
constexpr Duration replaced_service_stays = 10min;

// A text that changes when a file does that the keyspace's service reads.
std::string stamp_of_files(const Keyspace& keyspace) {
  namespace fs = std::filesystem;
  std::vector<fs::path> paths;
  std::error_code ignored;
  for (const std::string& file : files_of(keyspace)) {
    paths.emplace_back(file);
    for (fs::directory_iterator at(file, ignored), end; at != end; at.increment(ignored))
      paths.push_back(at->path());
  }
  std::ranges::sort(paths);
  std::string stamp;
  for (const fs::path& path : paths) {
    stamp += fmt::format("{} {} {}\n", path.string(), fs::file_size(path, ignored),
                         fs::last_write_time(path, ignored).time_since_epoch().count());
  }
  return stamp;
}

// What a pool tells of a keyspace beside its table.
bool same_role(const Keyspace& one, const Keyspace& other) {
  return one.listen == other.listen && one.hidden == other.hidden && one.runs_pool == other.runs_pool &&
         one.users_by_certificate == other.users_by_certificate;
}

}  // namespace

const cluster::KeyspaceRow* Services::row_of(Key key, const Entrance& its) const {
  const cluster::KeyspaceRow* row = pool_ != nullptr ? pool_->atlas().keyspace_named(its.name) : nullptr;
  return row != nullptr && key_of(*row) == key ? row : nullptr;
}

std::expected<Keyspace, std::string> Services::wanted_config(Key key, const Entrance& its) const {
  if (const cluster::KeyspaceRow* row = row_of(key, its)) return keyspace_of(row->spec, config_);
  const auto own = std::ranges::find(config_.keyspaces, its.name, &Keyspace::name);
  if (own == config_.keyspaces.end()) return std::unexpected("it was dropped");
  return *own;
}

// Else somebody who edits the file would wonder why that has no effect.
void Services::log_overrides(const Keyspace& served) const {
  const auto own = std::ranges::find(config_.keyspaces, served.name, &Keyspace::name);
  const auto keys =
      own != config_.keyspaces.end() ? differing_keys(*own, served) : std::vector<std::string>();
  if (keys.empty()) return;
  spdlog::info("keyspace {}: `keyspace set` overrides this node's own {}", served.name,
               fmt::join(keys, ", "));
}

void Services::note_files(Entrance& its) const { its.files = stamp_of_files(*its.config); }

// Where the new settings do not work, the service stops all the same: its old settings may let in clients
// that the new ones keep out.
void Services::configure(Key key, Entrance& its, std::expected<Keyspace, std::string> wanted,
                         bool files_changed) {
  if (wanted && its.config) {
    const auto keys = differing_keys(*its.config, *wanted);
    if (!keys.empty()) spdlog::info("keyspace {}: its settings change: {}", its.name, fmt::join(keys, ", "));
    const auto at_once = [&](const std::string& each) {
      return how_it_applies(wanted->model, each) == Applies::at_once;
    };
    if (!files_changed && its.failure.empty() && same_role(*its.config, *wanted) &&
        std::ranges::all_of(keys, at_once)) {
      if (keys.empty()) return;
      node_.lanes().gather();
      its.config->quota = wanted->quota;
      its.config->table = wanted->table;
      if (!its.serving || its.serving->stopping) return;
      const node::Lane::Visit visit(lane_of(*its.serving));
      return its.serving->service->quota_changed();
    }
  }
  if (!wanted) spdlog::error("keyspace {}: this node can not serve it: {}", its.name, wanted.error());
  const std::string failure = wanted ? "" : wanted.error();
  its.config = wanted ? std::make_shared<Keyspace>(*std::move(wanted)) : nullptr;
  its.agent.reset();
  if (its.config && its.door->is_open()) its.door->open(*its.config);
  const bool leaves = its.serving && its.serving->stopping && !its.serving->replaced;
  if (!its.config || !leaves) its.failure = failure;
  if (!its.serving || leaves) return;
  its.serving->replaced = true;
  stop(*its.serving, [this, key] { reopen(key); });
}

// The replica may still hold completions of the old service, so that one is kept. A service's destructor
// takes its hooks off the replica, so old ones are destroyed only here, just before a new one sets its own.
void Services::reopen(Key key) {
  const auto found = entrances_.find(key);
  if (ending_ || found == entrances_.end()) return;
  Entrance& its = found->second;
  if (!its.config || !its.serving || !its.serving->replaced || !its.serving->stopped) return;
  const auto now = std::chrono::steady_clock::now();
  {
    const node::Lane::Visit visit(lane_of(*its.serving));
    std::erase_if(its.former,
                  [now](const auto& each) { return now - each->replaced_at > replaced_service_stays; });
  }
  its.serving->replaced_at = now;
  serve_or_report(its, its.former.emplace_back(std::move(its.serving))->replica);
}

void Services::serve_or_report(Entrance& its, runtime::Keyspace* replica) {
  const auto served = begin_serving(its, replica);
  its.failure = served ? "" : served.error();
  if (served) return;
  spdlog::error("{}; this node {} until SIGHUP or `keyspace set` makes it try again", served.error(),
                its.serving->binds_itself ? "does not serve it" : "relays its clients");
  its.serving->replaced = true;
  stop(*its.serving, nullptr);
}

void Services::reload() {
  if (ending_) return;
  for (auto& [key, its] : entrances_) {
    auto wanted = wanted_config(key, its);
    if (wanted) log_overrides(*wanted);
    const bool reads_files = wanted && (its.serving || its.agent);
    const bool files_changed = reads_files && stamp_of_files(*wanted) != its.files;
    const bool differs = !wanted || !its.config || !differing_keys(*its.config, *wanted).empty();
    if (!files_changed && !differs && its.failure.empty()) continue;
    if (const auto checked =
            reads_files ? check_keyspace(*wanted, config_) : std::expected<void, std::string>();
        !checked || !wanted) {
      spdlog::error("keyspace {} goes on as it was: {}", its.name, wanted ? checked.error() : wanted.error());
      continue;
    }
    if (files_changed) spdlog::info("keyspace {}: its files have changed", its.name);
    configure(key, its, std::move(wanted), files_changed);
  }
  if (pool_ != nullptr && pool_->founded()) changed();
}

// A node that has nothing else to serve ends instead, so that its supervisor starts it again.
bool Services::keyspace_failed(KeyspaceId id, const std::string& reason) {
  const auto serves_another = [id](const auto& each) {
    const auto& serving = each.second.serving;
    return each.first != id.value && serving && (!serving->stopping || serving->replaced);
  };
  if (!entrances_.contains(id.value) || std::ranges::none_of(entrances_, serves_another)) return false;
  boost::asio::post(node_.context(), [this, id, reason] {  // this call comes from within the keyspace
    const auto found = entrances_.find(id.value);
    if (found == entrances_.end() || !found->second.serving) return;
    found->second.failure = reason;
    found->second.serving->replaced = false;
    stop(*found->second.serving, nullptr);
  });
  return true;
}

std::vector<cluster::Unapplied> Services::unapplied() const {
  std::vector<cluster::Unapplied> all;
  for (const auto& [key, its] : entrances_) {
    const cluster::KeyspaceRow* row = row_of(key, its);
    if (row == nullptr) continue;
    if (!its.told || its.told->second != row->spec.changes) {
      all.push_back({row->serial, ""});
    } else if (!its.failure.empty() || (its.serving && its.serving->replaced)) {
      all.push_back({row->serial, its.failure});
    }
  }
  return all;
}

}  // namespace quorate::server
